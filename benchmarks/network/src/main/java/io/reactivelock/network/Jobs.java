package io.reactivelock.network;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.time.Instant;
import reactor.core.publisher.Mono;

/** The applications that run a job with attempts, and print each run. Their store must not lose notes. (I16) */
final class Jobs {

    static final int ATTEMPTS = 2;

    /** A job runs rarely, so it thinks longer than other calls, to let faults begin between its read and its write. */
    private static final Duration THINKING = Duration.ofSeconds(5);

    /** The failing jobs divide the lease time by this number, so that a third attempt is due early in its period. */
    private static final int SHORTER_LEASE = 5;

    /** The end of a call that has not run its job. */
    static final class Skipped extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private Jobs() {}

    static Increments writing(LockBackend store, Duration lease) {
        ConnectionPool pool = PlainServices.pool();
        LockClient locks = LockClient.create(store);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
        Increments.Call call = (id, counter) -> {
            LockedJob job = job(locks, counter, lease, ATTEMPTS).guard(guard);
            trigger(job, counter, lease, guard.write(connection -> increment(connection, id, counter)));
        };
        return new Increments(call, () -> PlainServices.borrowed(pool));
    }

    private static Mono<Long> increment(Connection connection, String id, String counter) {
        return PlainServices.increment(connection, id, counter, THINKING);
    }

    /** Each run fails, because faults alone would rarely use up the attempts of a period. */
    static Increments failing(LockBackend store, Duration lease, int attempts) {
        LockClient locks = LockClient.create(store);
        Increments.Call call = (_, counter) -> {
            LockedJob job = job(locks, counter, lease.dividedBy(SHORTER_LEASE), attempts);
            trigger(job, counter, lease, Mono.error(new IllegalStateException("this job always fails")));
        };
        return new Increments(call, () -> 0);
    }

    private static LockedJob job(LockClient locks, String counter, Duration lease, int attempts) {
        LockRequest request = LockRequest.of(counter).leaseTime(lease);
        return LockedJob.create(locks, request, "client").attempts(attempts);
    }

    /** A period lasts two lease times, so that a second attempt fits. All hosts share the machine's clock. */
    private static void trigger(LockedJob job, String counter, Duration lease, Mono<Long> work) {
        long now = System.currentTimeMillis();
        long period = now - (now % lease.multipliedBy(2).toMillis());
        Mono<Long> run = work.doFirst(() -> System.out.println(Client.RUN + " " + counter + " " + period));
        Mono<Long> result = job.oncePer(Instant.ofEpochMilli(period), _ -> run);
        if (result.block() == null) {
            throw new Skipped();
        }
    }
}
