package io.reactivelock.mysql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.mysql.MySqlFixture.literal;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LossSignalsContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The backend's contracts, for one server and one driver. */
@Execution(ExecutionMode.CONCURRENT)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MySqlBackendContract
        implements WaitQueueContract, ForeignEntryContract, LossSignalsContract, ShortLivedProcessContract {
    private MySqlFixture fixture;
    private LockBackend backend;

    abstract MySqlFixture newFixture();

    @BeforeAll
    void open() {
        fixture = newFixture();
        backend = fixture.own(fixture.backend.claimTime(MySqlFixture.CLAIM));
    }

    @AfterAll
    void close() {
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

    /** Sends the signal as a revocation does. */
    @Override
    public void endLease(String name) {
        fixture.execute(
                "SELECT client, holder INTO @client, @holder FROM reactive_lock WHERE name = '" + name + "'",
                "UPDATE reactive_lock SET held_until = 0 WHERE name = '" + name + "'",
                "INSERT INTO reactive_lock_signal (client, kind, holder, sent) VALUES (@client, 'loss', @holder, 0)",
                "CALL reactive_lock_ring_1(@client)");
    }

    /** Returns rows that an operator has locked for ever. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        return List.of(entry(lockName, "NULL"), entry(lockName, literal(holder())));
    }

    private ForeignEntry entry(String lockName, String holder) {
        String row = " FROM reactive_lock WHERE name = '" + lockName + "'";
        return new ForeignEntry() {
            @Override
            public void put() {
                fixture.execute("INSERT INTO reactive_lock (name, holder, held_until) VALUES ('" + lockName + "', "
                        + holder + ", " + Long.MAX_VALUE + ")");
            }

            @Override
            public Object read() {
                return fixture.query("SELECT CONCAT_WS(' ', token, tokens, HEX(holder), held_until, HEX(released),"
                        + " HEX(client), queued, served)" + row);
            }

            @Override
            public void remove() {
                fixture.execute("DELETE" + row);
            }
        };
    }
}
