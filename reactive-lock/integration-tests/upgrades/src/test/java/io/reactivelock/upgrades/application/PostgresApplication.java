package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;

/** Keeps locks, fences and data in PostgreSQL. */
public final class PostgresApplication extends SqlApplication {
    private final PostgresLockBackend backend;

    public PostgresApplication(List<String> address) {
        super(address, "$1");
        // Releases before 2026-12-31 lose a handed-off lock unless they renew it within the claim time.
        backend = PostgresLockBackend.create(database, database)
                .claimTime(Duration.ofMinutes(1))
                .replyTimeout(PATIENCE);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public void createSchema() {
        await(backend.createSchema());
        await(guard().createSchema());
    }

    @Override
    void writeFloor() {
        await(guard().advance(Scenario.DELETED, Scenario.FLOOR));
        await(guard().update(
                        Scenario.RESOURCE,
                        Scenario.FENCE,
                        "DELETE FROM fencing_guard WHERE resource = $1",
                        statement -> statement.bind(0, Scenario.DELETED)));
    }
}
