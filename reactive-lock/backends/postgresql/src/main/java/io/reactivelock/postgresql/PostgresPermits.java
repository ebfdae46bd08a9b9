package io.reactivelock.postgresql;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.sql.internal.BackendTimes;
import io.reactivelock.sql.internal.HandOffClaimer;
import io.reactivelock.sql.internal.SqlPermits;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The backend for permits. It shares the connections and the channel of the lock backend. */
final class PostgresPermits extends SqlPermits {
    private static final String ACQUIRE =
            "SELECT reactive_lock_permit_acquire_4($1::pg_catalog.text, $2, $3, $4, $5::pg_catalog.text, $6, $7, $8, $9)";
    private static final String RELEASE = "SELECT reactive_lock_permit_release_2($1::pg_catalog.text, $2)";

    private final PostgresLockBackend locks;
    private final PostgresConnections connections;
    private final HandOffClaimer claimer;
    private final PostgresRenewal renewal;
    private final String channel;
    private final BackendTimes times;

    PostgresPermits(
            PostgresLockBackend locks,
            PostgresConnections connections,
            HandOffClaimer claimer,
            String channel,
            BackendTimes times) {
        super(locks);
        this.locks = locks;
        this.connections = connections;
        this.claimer = claimer;
        this.renewal = new PostgresRenewal(connections, "reactive_lock_permit_renew_2", "reactive_lock_permit");
        this.channel = channel;
        this.times = times;
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return connections.onPool(acquire(command, Duration.ZERO)).map(rows -> rows.get(0));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return Mono.defer(() -> {
            SqlCall<AttemptResult> call = acquire(command, locks.heardIn(checkInterval));
            return claimer.enqueue(command.holder(), call).map(rows -> rows.get(0));
        });
    }

    private SqlCall<AttemptResult> acquire(AcquireCommand command, Duration checkInterval) {
        Duration claim = times.claimTimeFor(command.leaseTime());
        List<Object> parameters = List.of(
                command.name(),
                LockCalls.uuid(command.holder()),
                SqlValues.millis(command.leaseTime()),
                SqlValues.millis(checkInterval),
                channel,
                SqlValues.millis(claim),
                command.tokenAbove(),
                command.permits().count(),
                command.permits().limit());
        return new SqlCall<>(
                command.name(),
                ACQUIRE,
                parameters,
                row -> LockCalls.attempt(SqlValues.value(row, 0, Long[].class), command.leaseTime()));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewal.renew(renewals);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        List<Object> parameters = List.of(name, LockCalls.uuid(holder));
        return connections
                .onPool(new SqlCall<>(name, RELEASE, parameters, row -> SqlValues.value(row, 0, Boolean.class)))
                .map(rows -> rows.get(0));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return locks.signals();
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new PostgresDirectory(DirectorySql.PERMITS, connections));
    }
}
