package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

abstract class OnceContract extends ToolScenarios {
    final Once once = Once.create(pool, name);

    OnceContract(ToolDatabase database) {
        super(database);
    }

    @Test
    void ofManyAtOnceOneWorks() { // T6
        insertAccount();

        Long worked = Flux.range(0, 50)
                .flatMap(i -> once.run("message", it -> increment(it).thenReturn("done")), 16)
                .count()
                .block(PATIENCE);

        assertThat(worked).isEqualTo(1);
        assertThat(amount()).isEqualTo(1);
        assertThat(once.run("another", it -> increment(it).thenReturn("done")).block(PATIENCE))
                .isEqualTo("done");
        assertThat(Once.create(pool, name + ":another")
                        .run("message", it -> Mono.just("done"))
                        .block(PATIENCE))
                .isEqualTo("done");
    }

    @Test
    void workThatFailedIsDoneByTheRepeat() { // T6
        Outcome.of(once.run("message", it -> Mono.error(new IllegalStateException("work"))))
                .expectErrorMessage("work")
                .verify(PATIENCE);
        assertThat(once.run("message", it -> Mono.just("done")).block(PATIENCE)).isEqualTo("done");
    }

    @Test
    void whatWasRememberedIsToldAgain() { // T6
        assertThat(once.remember("request", it -> Mono.just("receipt 7")).block(PATIENCE))
                .isEqualTo("receipt 7");
        assertThat(once.remember("request", it -> Mono.error(new AssertionError("again")))
                        .block(PATIENCE))
                .isEqualTo("receipt 7");
        assertThat(once.run("request", it -> Mono.just("done")).blockOptional(PATIENCE))
                .isEmpty();

        String large = "x".repeat(PostgresFence.MAX_RESULT + 1);
        Outcome.of(once.remember("large", it -> Mono.just(large)))
                .expectError(IllegalArgumentException.class)
                .verify(PATIENCE);
        assertThat(once.remember("large", it -> Mono.just(large.substring(1))).block(PATIENCE))
                .hasSize(PostgresFence.MAX_RESULT);
    }

    @Test
    void inTheCallersTransactionItIsDoneWithThat() { // T6
        Connection theirs = begin();
        assertThat(once.run(theirs, "message", it -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        assertThat(once.remember(theirs, "request", it -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        Database.run(theirs, "ROLLBACK").block(PATIENCE);

        assertThat(once.run("message", it -> Mono.just("done")).block(PATIENCE)).isEqualTo("done");
    }

    @Test
    void theGuardFindsDoneWhatWasDoneWithoutIt() { // T6, E9
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
        FencingToken token = Database.token(33);
        guard.advance(name, token).block(PATIENCE);

        assertThat(once.run("without", it -> Mono.just("done")).block(PATIENCE)).isEqualTo("done");
        assertThat(guard.writeOnce(name, token, "without", it -> Mono.just("done"))
                        .blockOptional(PATIENCE))
                .isEmpty();
        assertThat(guard.writeOnce(name, token, "with", it -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        assertThat(once.run("with", it -> Mono.just("done")).blockOptional(PATIENCE))
                .isEmpty();
    }

    @Test
    void aFirstTryThatTakesTooLongIsTransient() { // T3
        Connection first = begin();
        long before = database.lockTimeoutMillis(first);
        assertThat(once.run(first, "message", it -> Mono.just("at work")).block(PATIENCE))
                .isEqualTo("at work");

        Outcome.of(Once.create(pool, name, HASTY).run("message", it -> Mono.just("done")))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
        assertThat(database.lockTimeoutMillis(first)).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource
    void aCommitWithoutAReplyIsUnknownAndItsRepeatDoesNothing(Cut cut) { // T6, E9
        insertAccount();
        try (TcpProxy proxy = TcpProxy.to(database.host(), database.port())) {
            ConnectionPool far = Database.pool(
                    new AtFirstCommit(database.factory(proxy.host(), proxy.port()), proxy::swallowReplies), 2);
            Once over = Once.create(far, name);
            Mono<Void> work = over.run("message", this::increment);
            Mono<Void> cutWhenCommitted = Mono.<Void>fromRunnable(() -> {
                        database.await("SELECT amount FROM account WHERE id = '" + name + "'", 1);
                        proxy.cut(cut);
                    })
                    .subscribeOn(Schedulers.boundedElastic());

            Outcome.of(Mono.when(work, cutWhenCommitted))
                    .expectErrorSatisfies(e -> assertKind(e, Kind.UNKNOWN))
                    .verify(PATIENCE);
            proxy.heal();

            over.run("message", this::increment).retry(3).block(PATIENCE);
            assertThat(amount()).isEqualTo(1);
            far.close().block(PATIENCE);
        }
    }

    @Test
    void badNamesThrowAtOnce() {
        assertThatThrownBy(() -> Once.create(pool, "")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> once.run("", it -> Mono.empty())).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> once.forget(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }
}
