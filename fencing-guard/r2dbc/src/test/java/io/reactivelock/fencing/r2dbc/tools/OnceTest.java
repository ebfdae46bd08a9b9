package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

class OnceTest extends OnceContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    OnceTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Test
    void whatIsOldIsForgottenInBatches() { // T7
        Once.create(pool, name).run("young", it -> Mono.empty()).block(PATIENCE);
        database.execute("INSERT INTO fencing_guard_operation (resource, operation, done_at)" + " SELECT '" + name
                + "', 'old' || i, now() - interval '1 day' FROM generate_series(1, 2100) AS i");

        assertThat(database.number("SELECT fencing_guard_forget('2 hours', 50)"))
                .isEqualTo(50);
        assertThat(once.forget(Duration.ofHours(1)).block(PATIENCE)).isEqualTo(2_050);
        assertThat(once.forget(Duration.ofHours(1)).block(PATIENCE)).isZero();
        assertThat(database.number("SELECT count(*) FROM fencing_guard_operation WHERE resource = '" + name + "'"))
                .isEqualTo(1);
    }
}
