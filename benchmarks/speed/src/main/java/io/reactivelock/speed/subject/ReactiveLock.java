package io.reactivelock.speed.subject;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

/** The Reactive Lock client, as returned by {@code LockClient.create}. */
public final class ReactiveLock implements MeasuredLock {
    private final LockClient locks;
    private final Duration leaseTime;

    /** Creates a client that closes the backend when it is closed. */
    public ReactiveLock(LockBackend backend, Duration leaseTime) {
        this.locks = LockClient.create(backend);
        this.leaseTime = leaseTime;
    }

    @Override
    public Mono<HeldLock> acquire(String name) {
        return locks.acquire(LockRequest.of(name).leaseTime(leaseTime).waitTime(Subject.WAIT_TIME))
                .map(lease -> () -> release(lease));
    }

    private static Mono<Void> release(Lease lease) {
        return lease.release().flatMap(held -> held ? Mono.empty() : NotHeld.error(lease.name()));
    }

    @Override
    public void close() {
        locks.close().block();
    }
}
