package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.Outcome;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * The tests of {@code Once}, {@code TransactionLock}, {@code RowLock} and {@code VersionedWrite} for one MySQL or
 * MariaDB server and one driver.
 */
abstract class MySqlToolsContract {
    abstract MySqlToolDatabase database();

    @Nested
    class OfOnce extends MySqlOnceContract {
        OfOnce() {
            super(database());
        }
    }

    @Nested
    class OfTransactionLock extends MySqlTransactionLockContract {
        OfTransactionLock() {
            super(database());
        }
    }

    @Nested
    class OfRowLock extends RowLockContract {
        OfRowLock() {
            super(database());
        }

        @Test
        @DisplayName("T1: LOCK IN SHARE MODE admits another reader, and no writer")
        void sharesARow() {
            insertAccount();
            String shared = select.replace("FOR UPDATE", "LOCK IN SHARE MODE");
            lock(begin(), shared).block(PATIENCE);

            assertThat(lock(begin(), shared).block(PATIENCE)).containsExactly(0L);
            assertThat(lock(begin(), select + " SKIP LOCKED").block(PATIENCE)).isEmpty();
        }
    }

    @Nested
    class OfVersionedWrite extends VersionedWriteContract {
        OfVersionedWrite() {
            super(database());
        }

        @Test
        @DisplayName("T8: at REPEATABLE READ no update is lost, and the conflict names the snapshot")
        void losesNoUpdateAtRepeatableRead() {
            insertAccount();
            Connection theirs = begin("REPEATABLE READ");
            read(theirs).block(PATIENCE);
            writes.write(this::account, amount -> amount + 1, this::write).block(PATIENCE);

            // with innodb_snapshot_isolation, MariaDB rejects the user's UPDATE itself
            Outcome.of(writes.write(theirs, this::account, amount -> amount + 7, this::write))
                    .expectErrorMatches(e -> MySqlToolDatabase.isSnapshotConflict(e)
                            || (e instanceof VersionConflictException
                                    && e.getMessage().contains("snapshot")))
                    .verify(PATIENCE);
            commit(theirs);
            assertThat(amount()).isEqualTo(1);
        }
    }
}
