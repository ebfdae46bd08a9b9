package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;

/** Keeps locks, fences and data in PostgreSQL. */
public final class PostgresApplication extends SqlApplication {
    private final PostgresLockBackend backend;

    public PostgresApplication(List<String> address) {
        super(address, "$1");
        backend = PostgresLockBackend.create(database, database).replyTimeout(PATIENCE);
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
