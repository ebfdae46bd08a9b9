package io.reactivelock.postgresql;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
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
    private final PostgresRenewal renewal;

    PostgresPermits(PostgresLockBackend locks) {
        super(locks);
        this.locks = locks;
        this.renewal = new PostgresRenewal(locks.connections, "reactive_lock_permit_renew_2", "reactive_lock_permit");
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return locks.onlyRow(acquire(command, Duration.ZERO));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return Mono.defer(() -> {
            SqlCall<AttemptResult> call = acquire(command, locks.heardIn(checkInterval));
            return locks.claimer.enqueue(command.holder(), call).map(rows -> rows.get(0));
        });
    }

    private SqlCall<AttemptResult> acquire(AcquireCommand command, Duration checkInterval) {
        Permits permits = command.permits();
        List<Object> terms = List.of(command.tokenAbove(), permits.count(), permits.limit());
        Duration claimTime = locks.times.claimTimeFor(command.leaseTime());
        return LockCalls.acquire(ACQUIRE, terms, command, checkInterval, locks.channel, claimTime);
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewal.renew(renewals);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        List<Object> parameters = List.of(name, LockCalls.uuid(holder));
        return locks.onlyRow(new SqlCall<>(name, RELEASE, parameters, row -> SqlValues.value(row, 0, Boolean.class)));
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new PostgresDirectory(DirectorySql.PERMITS, locks.connections));
    }
}
