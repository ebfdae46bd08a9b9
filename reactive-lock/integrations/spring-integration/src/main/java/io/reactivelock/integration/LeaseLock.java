package io.reactivelock.integration;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.Wait;
import io.reactivelock.integration.KeyStates.State;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.integration.support.locks.DistributedLock;

/** The lock of one key. Its state is in {@link KeyStates}, for as long as a thread holds or awaits the key. */
final class LeaseLock implements DistributedLock {
    private final Acquirer acquirer;
    private final KeyStates states;
    private final LockKey key;

    LeaseLock(Acquirer acquirer, KeyStates states, LockKey key) {
        this.acquirer = acquirer;
        this.states = states;
        this.key = key;
    }

    @Override
    public void lock() {
        lock(acquirer.defaultTtl());
    }

    @Override
    public void lock(Duration ttl) {
        boolean held;
        do {
            held = enterUninterruptibly(Wait.ENDLESS, ttl);
        } while (!held);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        boolean held;
        do {
            held = tryLock(Wait.ENDLESS, acquirer.defaultTtl());
        } while (!held);
    }

    @Override
    public boolean tryLock() {
        return enterUninterruptibly(Duration.ZERO, acquirer.defaultTtl());
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return tryLock(Duration.ofNanos(unit.toNanos(time)), acquirer.defaultTtl());
    }

    @Override
    public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
        return enter(Wait.of(waitTime, true), ttl);
    }

    private boolean enterUninterruptibly(Duration waitTime, Duration ttl) {
        return Wait.uninterruptibly(waitTime, wait -> enter(wait, ttl));
    }

    private boolean enter(Wait wait, Duration ttl) throws InterruptedException {
        BlockingCalls.requireBlockingThread("A lock of LeaseLockRegistry");
        LockRequest request = acquirer.request(key, ttl);
        State own = states.ownedOrNull(key);
        if (own == null) {
            return enterFirst(request, ttl, wait);
        }
        if (!extend(own.hold(), request, ttl, wait)) {
            // After false, LockRegistryLeaderInitiator would never unlock, and so could never lead again.
            throw new CannotAcquireLockException(
                    "lock '" + key.name() + "' was lost while this thread held it; unlock it before you lock it again");
        }
        states.enterAgain(own);
        return true;
    }

    private boolean enterFirst(LockRequest request, Duration ttl, Wait wait) throws InterruptedException {
        State state = states.use(key);
        boolean passedGate = false;
        Optional<Hold> hold = Optional.empty();
        try {
            passedGate = wait.enter(state.gate);
            if (passedGate) {
                hold = acquirer.acquire(key, request, ttl, wait);
            }
        } finally {
            if (hold.isEmpty()) {
                if (passedGate) {
                    state.gate.release();
                }
                states.leave(key);
            }
        }
        hold.ifPresent(held -> states.own(key, state, held));
        return hold.isPresent();
    }

    private boolean extend(Hold hold, LockRequest request, Duration ttl, Wait wait) throws InterruptedException {
        try {
            return hold.extend(ttl, request.leaseTime(), wait);
        } catch (DataAccessResourceFailureException e) {
            throw new CannotAcquireLockException("could not enter lock '" + key.name() + "' again", e);
        }
    }

    void renew(Duration ttl) {
        Duration leaseTime = acquirer.request(key, ttl).leaseTime();
        Hold hold = states.owned(key).hold();
        if (!Wait.uninterruptibly(Duration.ZERO, wait -> hold.extend(ttl, leaseTime, wait))) {
            throw new IllegalStateException("Could not renew lock for: " + key.text() + "; it is lost, so unlock it");
        }
    }

    @Override
    public void unlock() {
        states.exit(key);
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LeaseLock that && states.equals(that.states) && key.equals(that.key);
    }

    @Override
    public int hashCode() {
        return key.hashCode();
    }

    @Override
    public String toString() {
        return "LeaseLock[" + key.name() + ']';
    }
}
