package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static io.reactivelock.testkit.Replies.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Additional contract tests for the {@link PermitLocks} of a backend, with several holders at a time. */
public interface PermitsContract extends WaitQueueContract {
    @Test
    @DisplayName(
            "I8: permits are granted up to the limit, with increasing tokens, and are freed by their holder's release")
    default void grantsUpToTheLimit() {
        String name = newName();
        List<Holder> holders = IntStream.range(0, 4).mapToObj(i -> newHolder()).toList();
        List<Long> tokens = new ArrayList<>();
        for (Holder holder : holders) {
            tokens.add(token(ask(name, holder, 2, 8, longLeaseTime())));
        }
        assertThat(tokens).isSorted().doesNotHaveDuplicates();
        assertThat(ask(name, newHolder(), 1, 8, longLeaseTime())).isNotInstanceOf(Granted.class);

        assertThat(time().await(backend().release(name, holders.get(1)))).isTrue();
        assertThat(time().await(backend().release(name, holders.get(1)))).isTrue();
        assertThat(ask(name, newHolder(), 3, 8, longLeaseTime())).isNotInstanceOf(Granted.class);
        assertThat(token(ask(name, newHolder(), 2, 8, longLeaseTime()))).isGreaterThan(tokens.get(3));
        assertThat(token(ask(name, holders.get(2), 2, 8, longLeaseTime()))).isEqualTo(tokens.get(2));
    }

    @Test
    @DisplayName("I8: an expired lease frees only its own permits")
    default void losesNothingWithADeadHolder() {
        String name = newName();
        Holder alive = newHolder();
        token(time().await(ShortLeases.attempt(backend(), command(name, newHolder(), 2, 4, leaseTime()), time())));
        token(ask(name, alive, 2, 4, longLeaseTime()));
        Renewal renewal = new Renewal(name, alive, longLeaseTime());
        assertThat(time().await(backend().renew(List.of(renewal)).single())).isInstanceOf(RenewalResult.Renewed.class);
        Holder next = newHolder();
        Replies.pollGrant(time(), backend().tryAcquire(command(name, next, 2, 4, longLeaseTime())));
        assertThat(ask(name, newHolder(), 1, 4, longLeaseTime())).isNotInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("I8: a waiter for many permits is not overtaken by requests for fewer")
    default void keepsTheOrder() {
        String name = newName();
        Holder one = newHolder();
        Holder other = newHolder();
        token(ask(name, one, 1, 3, longLeaseTime()));
        token(ask(name, other, 1, 3, longLeaseTime()));
        Holder all = newHolder();
        Holder few = newHolder();
        line(name, all, 3, 3);
        line(name, few, 1, 3);
        assertThat(ask(name, newHolder(), 1, 3, longLeaseTime())).isNotInstanceOf(Granted.class);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, one);
            line(name, few, 1, 3);
            release(name, other);
            turns.await(all);
            long token = token(ask(name, all, 3, 3, longLeaseTime()));
            release(name, all);
            turns.await(few);
            assertThat(token(ask(name, few, 1, 3, longLeaseTime()))).isGreaterThan(token);
            assertThat(turns.seenOf(all, few)).containsExactly(all, few);
        }
    }

    @Test
    @DisplayName("I8: one release serves all waiters that fit within the limit")
    default void servesManyAtOnce() {
        String name = newName();
        Holder writer = newHolder();
        token(ask(name, writer, 3, 3, longLeaseTime()));
        List<Holder> readers = IntStream.range(0, 4).mapToObj(i -> newHolder()).toList();
        readers.forEach(reader -> line(name, reader, 1, 3));
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, writer);
            readers.subList(0, 3).forEach(turns::await);
            readers.subList(0, 3).forEach(reader -> token(ask(name, reader, 1, 3, longLeaseTime())));
            time().await(queue().leave(name, readers.get(1)).thenReturn(true));
            turns.await(readers.get(3));
        }
    }

    @Test
    @DisplayName("I8: when a waiter for many permits leaves, the waiters behind it are served")
    default void passesOverWhoLeft() {
        String name = newName();
        token(ask(name, newHolder(), 2, 3, longLeaseTime()));
        Holder many = newHolder();
        Holder few = newHolder();
        line(name, many, 2, 3);
        line(name, few, 1, 3);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            time().await(queue().leave(name, many).thenReturn(true));
            turns.await(few);
        }
    }

    /** Runs as a test of {@link PermitHandOffContract}. */
    default void passesOverADeadClient() {
        String name = newName();
        Holder holder = newHolder();
        token(ask(name, holder, 1, 1, longLeaseTime()));
        LockBackend dead = another();
        lineUp(dead, name);
        time().await(dead.close().thenReturn(true));
        assertServesBehindTheDead(name, holder);
    }

    /** Runs as a test of {@link PermitHandOffContract}. */
    default void passesOverASilentClient() {
        String name = newName();
        Holder holder = newHolder();
        token(ask(name, holder, 1, 1, longLeaseTime()));
        LockBackend silent = another();
        try (TurnRecorder unheeded = new TurnRecorder(silent.waitQueue().orElseThrow(), time())) {
            List<Holder> waiters = lineUp(silent, name);
            assertServesBehindTheDead(name, holder);
            unheeded.awaitAny(waiters);
        }
        time().await(silent.close().thenReturn(true));
    }

    /** Runs as a test of {@link PermitHandOffContract}. */
    default void tellsAClientThatWasPassedOver() {
        String name = newName();
        Holder holder = newHolder();
        token(ask(name, holder, 1, 1, longLeaseTime()));
        LockBackend slow = another();
        Holder late = newHolder();
        Holder other = newHolder();
        Holder next = newHolder();
        try (TurnRecorder turns = new TurnRecorder(slow.waitQueue().orElseThrow(), time())) {
            line(slow.waitQueue().orElseThrow(), name, late);
            line(slow.waitQueue().orElseThrow(), name, other);
            line(name, next, 1, 1);
            release(name, holder);
            turns.await(late);
            Replies.pollGrant(time(), queue().enqueue(command(name, next, 1, 1, longLeaseTime()), CHECK));
            turns.awaitRecall(other);
        }
        time().await(slow.close().thenReturn(true));
    }

    /** Enqueues so many waiters that the sum of their claim times exceeds the test's time limit. */
    private List<Holder> lineUp(LockBackend client, String name) {
        WaitQueue its = client.waitQueue().orElseThrow();
        List<Holder> waiters = IntStream.range(0, Rounds.of(200, 10))
                .mapToObj(i -> newHolder())
                .toList();
        waiters.forEach(waiter -> line(its, name, waiter));
        return waiters;
    }

    /**
     * Asserts that a live client at the end of the queue gets the lock, checking at the interval that the server sets.
     */
    private void assertServesBehindTheDead(String name, Holder holder) {
        LockClient living = LockClient.create(new OpenBackend(backend()), time().options());
        try {
            Mono<Lease> lease = living.acquire(LockRequest.of(name).waitTime(longLeaseTime()))
                    .cache();
            lease.subscribe(granted -> {}, e -> {}); // awaited below
            release(name, holder);
            assertThat(time().await(lease.map(Lease::isValid))).isTrue();
        } finally {
            time().await(living.close().thenReturn(true));
        }
    }

    @Test
    @DisplayName("I9: a different limit fails, naming both limits, until no holder or waiter is left")
    default void hasOneLimit() {
        String name = newName();
        Holder holder = newHolder();
        token(ask(name, holder, 1, 8, longLeaseTime()));
        assertThatThrownBy(() -> ask(name, newHolder(), 1, 5, longLeaseTime()))
                .isInstanceOfSatisfying(
                        LockBackendException.class,
                        e -> assertThat(e.kind()).isEqualTo(LockBackendException.Kind.PERMANENT))
                .hasMessageContaining("8")
                .hasMessageContaining("5");
        assertThat(time().await(backend().release(name, holder))).isTrue();
        token(ask(name, newHolder(), 5, 5, longLeaseTime()));
    }

    private static AcquireCommand command(String name, Holder holder, int count, int limit, Duration leaseTime) {
        return new AcquireCommand(name, holder, leaseTime, 0, 1, new Permits(count, limit));
    }

    private AttemptResult ask(String name, Holder holder, int count, int limit, Duration leaseTime) {
        return time().await(backend().tryAcquire(command(name, holder, count, limit, leaseTime)));
    }

    private void line(WaitQueue client, String name, Holder holder) {
        assertThat(time().await(client.enqueue(command(name, holder, 1, 1, longLeaseTime()), CHECK)))
                .isNotInstanceOf(Granted.class);
    }

    private void line(String name, Holder holder, int count, int limit) {
        assertThat(time().await(queue().enqueue(command(name, holder, count, limit, longLeaseTime()), CHECK)))
                .isNotInstanceOf(Granted.class);
    }

    private void release(String name, Holder holder) {
        assertThat(time().await(backend().release(name, holder))).isTrue();
    }
}
