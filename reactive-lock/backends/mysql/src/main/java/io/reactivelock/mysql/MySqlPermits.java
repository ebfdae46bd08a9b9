package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.millis;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.sql.internal.SqlPermits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The backend for permits. It shares the connections and the doorbell of the lock backend. (I8, I9) */
final class MySqlPermits extends SqlPermits {
    private static final String ACQUIRE = "CALL reactive_lock_permit_acquire_3(?, ?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String RELEASE = "CALL reactive_lock_permit_release_1(?, ?, 0)";
    private static final String CLEAN = "CALL reactive_lock_permit_clean_1(?, ?)";
    private static final String FIND_UNUSED = "SELECT 1 FROM reactive_lock_limit WHERE token < " + MySqlValues.NOW
            + " - 1000 * ? AND NOT EXISTS (SELECT 1 FROM reactive_lock_permit"
            + " WHERE reactive_lock_permit.name = reactive_lock_limit.name) LIMIT 1 OFFSET ";

    private final MySqlLockBackend locks;
    private final BatchRenewal renewal;

    MySqlPermits(MySqlLockBackend locks) {
        super(locks);
        this.locks = locks;
        this.renewal = new BatchRenewal(
                locks.connections, locks.doorbell, "reactive_lock_permit", "ends", "held.token IS NOT NULL");
    }

    static MySqlCall<Boolean> clean(Duration age, int limit) {
        return MySqlCall.rows(NO_LOCK, CLEAN, List.of(millis(age), limit), row -> true);
    }

    /** Returns a query that emits a row if at least {@code count} names are unused. {@link #clean} reports no count. */
    static MySqlCall<Boolean> findUnused(Duration age, int count) {
        return MySqlCall.rows(NO_LOCK, FIND_UNUSED + (count - 1), List.of(millis(age)), row -> true);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return enqueue(command, Duration.ZERO);
    }

    /** Reads the doorbell's state on subscription, because a reconnect changes it. */
    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        Permits permits = command.permits();
        List<Integer> amounts = List.of(permits.count(), permits.limit());
        return Mono.defer(() -> locks.callProcedure(ACQUIRE, amounts, command, checkInterval))
                .doOnNext(reply -> locks.doorbell.demand.attempted(command.holder(), reply));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewal.renew(renewals).doOnNext(locks.doorbell.demand::renewed);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        List<Object> parameters = List.of(bytes(name), bytes(holder));
        return locks.connections
                .onlyRow(MySqlCall.rows(name, RELEASE, parameters, row -> number(row, 0) == 1))
                .doFirst(() -> locks.doorbell.demand.ended(holder));
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new MySqlDirectory(DirectorySql.PERMITS, locks.connections));
    }
}
