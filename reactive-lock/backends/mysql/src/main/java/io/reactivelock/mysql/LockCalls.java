package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.micros;
import static io.reactivelock.sql.internal.SqlValues.millis;

import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The calls of the procedures for locks, with their parameters and row readers. */
final class LockCalls {
    static final String ACQUIRE = "CALL reactive_lock_acquire_2(?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String RELEASE = "CALL reactive_lock_release_1(?, ?, ?)";
    private static final String CLEAN = "CALL reactive_lock_clean_1(?, ?)";

    private LockCalls() {}

    /**
     * Returns an attempt for a lock or for permits.
     *
     * @param amounts the procedure's last parameters: the number of tokens, or the number and the limit of permits
     * @param checkInterval the time until the first waiter checks again; zero for an attempt that does not wait
     * @param client the address for signals
     * @param claimTime the time to claim a hand-off
     */
    static MySqlCall<AttemptResult> acquire(
            String sql,
            List<Integer> amounts,
            AcquireCommand command,
            Duration checkInterval,
            byte[] client,
            Duration claimTime) {
        List<Object> parameters = new ArrayList<>(List.of(
                bytes(command.name()),
                bytes(command.holder()),
                millis(command.leaseTime()),
                millis(checkInterval),
                client,
                millis(claimTime),
                command.tokenAbove()));
        parameters.addAll(amounts);
        return MySqlCall.rows(command.name(), sql, parameters, row -> attempt(row, command.leaseTime()));
    }

    /** Reads the row that {@code reactive_lock_acquire_2} describes. */
    private static AttemptResult attempt(Readable row, Duration leaseTime) {
        long token = number(row, 0);
        if (token > 0) {
            return new AttemptResult.Granted(token, Math.toIntExact(number(row, 1)), number(row, 2) == 1, leaseTime);
        }
        Duration remaining = Duration.ofMillis(number(row, 1));
        long checkAfter = number(row, 2);
        return checkAfter == 0
                ? new AttemptResult.Busy(remaining)
                : new AttemptResult.Queued(remaining, Duration.ofMillis(checkAfter), micros(number(row, 3)));
    }

    /** Returns a call that hands the lock off, and also answers a late or repeated release. */
    static MySqlCall<Released> release(String name, Holder holder) {
        return end(name, holder, 0);
    }

    static MySqlCall<Released> leave(String name, Holder holder) {
        return end(name, holder, 1);
    }

    private static MySqlCall<Released> end(String name, Holder holder, int leave) {
        return MySqlCall.rows(
                name,
                RELEASE,
                List.of(bytes(name), bytes(holder), leave),
                row -> new Released(number(row, 0) == 1, number(row, 1) == 1));
    }

    static MySqlCall<Long> clean(Duration age, int limit) {
        return MySqlCall.rows(NO_LOCK, CLEAN, List.of(millis(age), limit), row -> number(row, 0));
    }

    static MySqlCall<Boolean> ping() {
        return MySqlCall.rows(NO_LOCK, "SELECT 1", List.of(), row -> true);
    }

    /**
     * @param held whether the lease was running
     * @param contended whether the lock had waiters
     */
    record Released(boolean held, boolean contended) {}
}
