package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@Tag("full")
class OnceTest extends OnceContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    OnceTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Override
    void insertDayOldIds(String consumer, int count) {
        database.execute("INSERT INTO fencing_guard_operation (resource, operation, done_at) SELECT '" + consumer
                + "', 'old' || i, now() - interval '24 hours' FROM generate_series(1, " + count + ") AS i");
    }

    @Test
    void forgetsOldIdsInBatches() { // T7
        Once.create(pool, name).run("young", it -> Mono.empty()).block(PATIENCE);
        insertDayOldIds(name, 2_100);

        assertThat(database.number("SELECT fencing_guard_forget('2 hours', 50)"))
                .isEqualTo(50);
        assertThat(once.forgetAllConsumers(Duration.ofHours(1)).block(PATIENCE)).isEqualTo(2_050);
        assertThat(once.forgetAllConsumers(Duration.ofHours(1)).block(PATIENCE)).isZero();
        assertThat(database.number("SELECT count(*) FROM fencing_guard_operation WHERE resource = '" + name + "'"))
                .isEqualTo(1);
    }
}
