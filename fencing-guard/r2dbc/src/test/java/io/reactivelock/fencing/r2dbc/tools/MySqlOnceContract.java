package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.Database;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Operation ids on MySQL: the shared tests, and tests of gap locks and snapshots. */
abstract class MySqlOnceContract extends OnceContract {
    MySqlOnceContract(MySqlToolDatabase database) {
        super(database);
    }

    @Override
    void insertDayOldIds(String consumer, int count) {
        database.execute("INSERT INTO fencing_guard_operation (resource, operation, done_at) SELECT '" + consumer
                + "', CONCAT('old', slot), UTC_TIMESTAMP() - INTERVAL 1 DAY FROM fencing_guard_slot"
                + " WHERE slot BETWEEN 1 AND " + count);
    }

    @Test
    @DisplayName("T6: a transaction with an older snapshot does not repeat the work, and misses no result")
    void anOldSnapshotMissesNoResult() {
        insertAccount();
        Connection theirs = begin("REPEATABLE READ");
        read(theirs).block(PATIENCE);
        once.remember("request", it -> Mono.just("receipt")).block(PATIENCE);

        // with innodb_snapshot_isolation, MariaDB demands a new transaction
        assertThat(once.remember(theirs, "request", it -> Mono.just("again"))
                        .onErrorReturn(MySqlToolDatabase::isSnapshotConflict, "receipt")
                        .block(PATIENCE))
                .isEqualTo("receipt");
    }

    @Test
    @DisplayName("T7: old ids are forgotten in batches, without a wait for a locked id")
    void forgetsOldIds() {
        once.run("young", it -> Mono.empty()).block(PATIENCE);
        insertDayOldIds(name, 2_100);
        Connection repeating = begin();
        once.run(repeating, "old7", it -> Mono.empty()).block(PATIENCE);
        once.run(repeating, "running", it -> Mono.empty()).block(PATIENCE);

        assertThat(once.forgetAllConsumers(Duration.ofSeconds(Long.MAX_VALUE)).block(PATIENCE))
                .isZero();
        assertThat(once.forgetAllConsumers(Duration.ofHours(1)).block(PATIENCE)).isEqualTo(2_099);
        Database.run(repeating, "ROLLBACK").block(PATIENCE);
        assertThat(once.forgetAllConsumers(Duration.ofHours(1)).block(PATIENCE)).isEqualTo(1);
        assertThat(database.number("SELECT COUNT(*) FROM fencing_guard_operation WHERE resource = '" + name + "'"))
                .isEqualTo(1);
    }
}
