package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.PostgresExtension;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("delayed")
class PostgresContractTest
        implements WaitQueueContract,
                LockNotesContract,
                ForeignEntryContract,
                LockListingContract,
                DirectoryQueueContract,
                ShortLivedProcessContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static PostgresFixture fixture;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        fixture = new PostgresFixture(POSTGRES.server());
        backend = fixture.otherBackend().claimTime(PostgresFixture.CLAIM);
    }

    @AfterAll
    static void close() {
        backend.close().block(PATIENCE);
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return fixture.otherBackend();
    }

    @Override
    public int locksForSeveralSteps() {
        return DirectorySql.ROWS_PER_STEP + 1;
    }

    /** Rows that never expire. No client writes such a row, but an operator may lock one by hand. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        return List.of(
                entry(lockName, "(name, held_until) VALUES ('" + lockName + "', 'infinity')"),
                entry(
                        lockName,
                        "(name, token, holder, held_until) VALUES ('" + lockName + "', 1, '" + LockCalls.uuid(holder())
                                + "', 'infinity')"));
    }

    private static ForeignEntry entry(String lockName, String row) {
        return new ForeignEntry() {
            @Override
            public void put() {
                fixture.execute("INSERT INTO reactive_lock " + row);
            }

            @Override
            public Object read() {
                return fixture.query("SELECT lock::text FROM reactive_lock AS lock WHERE name = '" + lockName + "'");
            }

            @Override
            public void remove() {
                fixture.execute("DELETE FROM reactive_lock WHERE name = '" + lockName + "'");
            }
        };
    }
}
