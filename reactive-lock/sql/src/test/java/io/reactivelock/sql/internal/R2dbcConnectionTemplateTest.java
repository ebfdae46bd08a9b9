package io.reactivelock.sql.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.ChangesJvm;
import io.reactivelock.LockBackendException;
import io.reactivelock.sql.internal.drivers.PoolRequest;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.test.publisher.TestPublisher;
import reactor.test.scheduler.VirtualTimeScheduler;

@ChangesJvm("replaces Reactor's schedulers")
class R2dbcConnectionTemplateTest {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.getOrSet();
    private final ReplyTimeouts timeouts = new ReplyTimeouts(LIMIT);
    private final Sinks.One<Connection> grant = Sinks.one();
    private final R2dbcConnectionTemplate template =
            new R2dbcConnectionTemplate(new Factory(grant.asMono()), timeouts, timeouts);
    private final Sinks.One<String> reply = Sinks.one();
    private final Sinks.Empty<Void> returned = Sinks.empty();
    private final List<Object> events = new CopyOnWriteArrayList<>();
    private final Connection pooled = pooled(unpooled(() -> events.add("closed")));

    /** The work ends inside the driver's delivery, and the driver's close waits for the end of that delivery. */
    @ParameterizedTest
    @ValueSource(strings = {"success", "error", "unusable"})
    @DisplayName("G7: a driver's connection is closed outside the signal that ends the work")
    void closesOutsideTheSignal(String outcome) {
        VirtualTimeScheduler.reset();
        List<Thread> closers = new CopyOnWriteArrayList<>();
        ReplyTimeouts patient = new ReplyTimeouts(PATIENCE);
        Factory factory = new Factory(Mono.just(unpooled(() -> closers.add(Thread.currentThread()))));

        new R2dbcConnectionTemplate(factory, patient, patient)
                .withDeadline(borrowed -> {
                    if (outcome.equals("unusable")) {
                        borrowed.markUnusable();
                    }
                    return outcome.equals("error") ? Mono.error(new IllegalStateException()) : Mono.just(1);
                })
                .onErrorComplete(IllegalStateException.class)
                .block(PATIENCE);

        assertThat(closers).hasSize(1).doesNotContain(Thread.currentThread());
    }

    @Test
    @DisplayName("G7: a connection that arrives after a cancel or a timeout goes back unused")
    void returnsLateConnections() {
        template.withConnection(borrowed -> Mono.just(events.add("work")))
                .subscribe()
                .dispose();
        StepVerifier.create(template.withConnection(borrowed -> Mono.just(events.add("work"))))
                .then(() -> time.advanceTimeBy(LIMIT))
                .expectErrorMatches(e -> e instanceof NoConnectionException && e.getCause() == null)
                .verify(PATIENCE);

        returned.tryEmitEmpty();
        grant.tryEmitValue(pooled);

        assertThat(events).containsExactly("returned", "returned");
        assertThat(timeouts.size()).isZero();
    }

    @Test
    @DisplayName("G7: a call leaves its pool's queue after a cancel or a timeout, but stays with another factory")
    void leavesOnlyThePoolsQueue() {
        R2dbcConnectionTemplate onPool = new R2dbcConnectionTemplate(new Pool(grant.asMono()), timeouts, timeouts);
        onPool.withConnection(borrowed -> reply.asMono()).subscribe().dispose();
        onPool.withConnection(borrowed -> reply.asMono()).subscribe(events::add, events::add);
        assertThat(grant.currentSubscriberCount()).isOne();

        time.advanceTimeBy(LIMIT);
        assertThat(grant.currentSubscriberCount()).isZero();
        assertThat(events).singleElement().isInstanceOf(NoConnectionException.class);

        template.withConnection(borrowed -> reply.asMono()).subscribe().dispose();
        assertThat(grant.currentSubscriberCount()).isOne();
    }

    @Test
    @DisplayName("G7: at most 1,000 ended calls stay with a wrapper, and its reply makes room for more")
    void limitsTheRequestsThatStay() {
        for (int round = 0; round < 2; round++) {
            Sinks.One<Connection> wrapper = Sinks.one();
            R2dbcConnectionTemplate onWrapper =
                    new R2dbcConnectionTemplate(new Factory(wrapper.asMono()), timeouts, timeouts);
            for (int call = 0; call < 1_500; call++) {
                onWrapper.withConnection(borrowed -> reply.asMono()).subscribe().dispose();
            }

            // Other tests leave a few requests that never end.
            assertThat(wrapper.currentSubscriberCount()).isBetween(900, 1_000);
            wrapper.tryEmitError(new IllegalStateException("the database is down"));
        }
    }

    @Test
    @DisplayName("G7: a call leaves the queue of a fenced pool behind a router")
    void leavesThePoolBehindARouter() {
        Factory router =
                new Factory(Mono.just("tenant").hide().flatMap(key -> PoolRequest.to(new Pool(grant.asMono()))));

        new R2dbcConnectionTemplate(router, timeouts, timeouts)
                .withConnection(borrowed -> reply.asMono())
                .subscribe()
                .dispose();

        assertThat(grant.currentSubscriberCount()).isZero();
    }

    @Test
    @DisplayName("G7: a connection that its pool emits in spite of the withdrawal goes back unused")
    void returnsAConnectionThatOvertakesTheWithdrawal() {
        TestPublisher<Connection> pool = TestPublisher.createNoncompliant(TestPublisher.Violation.DEFER_CANCELLATION);
        new R2dbcConnectionTemplate(new Pool(pool.mono()), timeouts, timeouts)
                .withConnection(borrowed -> Mono.just(events.add("work")))
                .subscribe()
                .dispose();

        pool.emit(pooled);

        assertThat(events).containsExactly("returned");
    }

    @Test
    @DisplayName("C5: work that fails after its cancellation reports no dropped error")
    void dropsNoErrorAfterACancel() {
        Hooks.onErrorDropped(events::add);
        grant.tryEmitValue(pooled);
        template.withConnection(borrowed -> reply.asMono()).subscribe().dispose();

        reply.tryEmitError(new IllegalStateException("the statement was interrupted"));

        returned.tryEmitEmpty();
        assertThat(events).isNotEmpty().noneMatch(Throwable.class::isInstance);
    }

    @Test
    @DisplayName("a factory that completes empty fails the call at once")
    void reportsAnEmptyFactory() {
        grant.tryEmitEmpty();

        StepVerifier.create(template.withConnection(borrowed -> reply.asMono()))
                .expectErrorMatches(e -> e instanceof NoConnectionException && e.getCause() != null)
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("work without a deadline outlasts the timeout, and its result follows the return")
    void workWithoutADeadlineOutlastsTheTimeout() {
        grant.tryEmitValue(pooled);
        template.withConnection(borrowed -> reply.asMono()).subscribe(events::add, events::add);
        time.advanceTimeBy(LIMIT.multipliedBy(2));

        reply.tryEmitValue("rows");
        assertThat(events).containsExactly("returned");
        returned.tryEmitEmpty();
        assertThat(events).containsExactly("returned", "rows");
    }

    @Test
    @DisplayName("G10, G15: the work has its whole time after a long wait, and then loses its silent connection")
    void startsTheDeadlineWithTheWork() {
        StepVerifier.create(template.withDeadline(borrowed -> reply.asMono()))
                .then(() -> time.advanceTimeBy(LIMIT.minusSeconds(1)))
                .then(() -> grant.tryEmitValue(pooled))
                .then(() -> time.advanceTimeBy(LIMIT.minusSeconds(1)))
                .then(() -> assertThat(events).isEmpty())
                .then(() -> time.advanceTimeBy(Duration.ofSeconds(1)))
                .expectError(TimeoutException.class)
                .verify(PATIENCE);
        assertThat(events).containsExactly("closed");

        reply.tryEmitValue("late rows");
        assertThat(events).endsWith("closed", "returned");
    }

    @Test
    @DisplayName("G10: a cancel leaves the statement running, and the deadline still closes its connection")
    void keepsTheDeadlineAfterACancel() {
        grant.tryEmitValue(pooled);
        template.withDeadline(borrowed -> reply.asMono()).subscribe().dispose();
        assertThat(reply.currentSubscriberCount()).isOne();
        assertThat(events).isEmpty();

        time.advanceTimeBy(LIMIT);
        assertThat(events).containsExactly("closed");
    }

    @Test
    @DisplayName("a deadline during the return neither closes the connection nor hides the result")
    void sparesAReturnedConnection() {
        grant.tryEmitValue(pooled);
        template.withDeadline(borrowed -> reply.asMono()).subscribe(events::add, events::add);
        time.advanceTimeBy(LIMIT.minusSeconds(1));
        reply.tryEmitValue("rows");

        time.advanceTimeBy(Duration.ofSeconds(1));
        returned.tryEmitEmpty();

        assertThat(events).containsExactly("returned", "rows");
    }

    @Test
    @DisplayName("a return that hangs delays the result by the timeout, and is not cancelled")
    void limitsTheReturn() {
        grant.tryEmitValue(pooled);
        template.withConnection(borrowed -> Mono.just("rows")).subscribe(events::add, events::add);

        time.advanceTimeBy(LIMIT);

        assertThat(events).containsExactly("returned", "rows");
        assertThat(returned.currentSubscriberCount()).isOne();
    }

    @Test
    @DisplayName("G12: while interrupts are slow, abandoned connections make room one after another")
    void abandonsAtThePaceOfTheInterrupts() {
        grant.tryEmitValue(pooled);
        AtomicInteger left = new AtomicInteger(3);
        BackendConnections connections = new SlowInterrupts(
                new Factory(Mono.defer(() -> left.getAndDecrement() > 0 ? grant.asMono() : Mono.never())));
        for (int i = 0; i < 3; i++) {
            connections
                    .onPool(new Call(reply.asMono().map(List::of)))
                    .onErrorComplete(LockBackendException.class)
                    .subscribe();
        }
        time.advanceTimeBy(LIMIT);
        reply.tryEmitValue("late rows");

        for (int step = 0; step <= 3; step++) {
            assertThat(events).filteredOn("returned"::equals).hasSize(step);
            time.advanceTimeBy(Duration.ofMillis(500));
        }
    }

    private Connection unpooled(Runnable close) {
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> Mono.fromRunnable(close));
    }

    private Connection pooled(Connection driver) {
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Connection.class, Wrapped.class},
                (proxy, method, arguments) -> method.getName().equals("unwrap")
                        ? driver
                        : returned.asMono().doFirst(() -> events.add("returned")));
    }

    private record Call(Mono<List<String>> rows) implements BackendCall<String> {
        @Override
        public String lockName() {
            return NO_LOCK;
        }

        @Override
        public Mono<List<String>> on(Connection connection) {
            return rows;
        }

        @Override
        public Mono<List<String>> on(BorrowedConnection borrowed) {
            return rows;
        }
    }

    private static final class SlowInterrupts extends BackendConnections {
        SlowInterrupts(ConnectionFactory pool) {
            super("the server", pool, pool, LIMIT);
        }

        @Override
        protected LockBackendException ofConnecting(String lockName, Throwable error) {
            throw new AssertionError(error);
        }

        @Override
        protected LockBackendException ofStatement(String lockName, Throwable error) {
            throw new AssertionError(error);
        }

        @Override
        protected boolean isUnusable(Throwable error) {
            return true;
        }

        @Override
        protected boolean lacksSchema(Throwable error) {
            return false;
        }

        @Override
        protected boolean isLost(Throwable error) {
            return false;
        }

        @Override
        protected Mono<Void> interrupt(Connection closed) {
            return Mono.never();
        }
    }

    private record Pool(Mono<Connection> create) implements PoolRequest.Pool {
        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return () -> "test";
        }
    }

    private record Factory(Mono<Connection> create) implements ConnectionFactory {
        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return () -> "test";
        }
    }
}
