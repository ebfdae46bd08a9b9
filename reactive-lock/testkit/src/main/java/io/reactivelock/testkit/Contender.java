package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * One holder's calls for one lock, in a backend contract. Each call waits for its reply. A lease has the contract's
 * long lease time, unless the call names another.
 */
record Contender(LockBackendContract contract, LockBackend backend, String name, Holder holder, Permits permits) {
    /** Creates the first contender for a new lock. */
    Contender(LockBackendContract contract) {
        this(contract, contract.backend(), newName(), newHolder(), Permits.LOCK);
    }

    /** Returns a new holder with the same request. */
    Contender rival() {
        return new Contender(contract, backend, name, newHolder(), permits);
    }

    Contender on(LockBackend other) {
        return new Contender(contract, other, name, holder, permits);
    }

    Contender asking(int count, int limit) {
        return new Contender(contract, backend, name, holder, new Permits(count, limit));
    }

    AcquireCommand command() {
        return command(0, 1);
    }

    AcquireCommand command(long tokenAbove, int tokens) {
        return new AcquireCommand(name, holder, contract.longLeaseTime(), tokenAbove, tokens, permits);
    }

    AttemptResult attempt() {
        return attempt(command());
    }

    AttemptResult attempt(AcquireCommand command) {
        return await(backend.tryAcquire(command));
    }

    /** Asserts that an attempt is granted, and returns the token. */
    long take() {
        return Replies.token(attempt());
    }

    Granted takeFor(Duration leaseTime) {
        return Replies.grant(await(ShortLeases.call(
                leaseTime,
                contract.time(),
                time -> backend.tryAcquire(new AcquireCommand(name, holder, time, 0, 1, permits)))));
    }

    long takeWhenFree() {
        return Replies.pollGrant(contract.time(), backend.tryAcquire(command()));
    }

    Busy assertBusy() {
        AttemptResult result = attempt();
        assertThat(result).isInstanceOf(Busy.class);
        return (Busy) result;
    }

    boolean renew() {
        return renew(contract.longLeaseTime());
    }

    /** Returns whether the lease is renewed, or else lost. */
    boolean renew(Duration leaseTime) {
        RenewalResult result = await(ShortLeases.call(
                leaseTime,
                contract.time(),
                time -> backend.renew(List.of(new Renewal(name, holder, time))).single()));
        assertThat(result.holder()).isEqualTo(holder);
        return result instanceof RenewalResult.Renewed;
    }

    boolean release() {
        return await(backend.release(name, holder));
    }

    AttemptResult enqueue() {
        return await(queue().enqueue(command(), WaitQueueContract.CHECK));
    }

    /** Asserts that the queue grants the lock, and returns the token. */
    long enter() {
        return Replies.token(enqueue());
    }

    void enterWhenFree() {
        Replies.pollGrant(contract.time(), queue().enqueue(command(), WaitQueueContract.CHECK));
    }

    /** Enqueues, and asserts that the lock is not granted. */
    Contender lineUp() {
        assertThat(enqueue()).isNotInstanceOf(Granted.class);
        return this;
    }

    void leave() {
        await(queue().leave(name, holder).thenReturn(true));
    }

    private WaitQueue queue() {
        return backend.waitQueue().orElseThrow();
    }

    private <T> T await(Mono<T> reply) {
        return contract.time().await(reply);
    }
}
