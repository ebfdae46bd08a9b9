package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.LostReplies;
import io.reactivelock.testservers.LostReplies.Trial;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** The outcome of a call after a lost reply, after a restart, and during a backup. */
public abstract class OutcomesContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final Retry UNTIL_BACK = Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(20))
            .filter(e -> e instanceof FencingGuardException failure && failure.isTransient());

    protected OutcomesContract(GuardPair<D> pair) {
        super(pair);
    }

    /** Returns the statement with which a backup locks the guard's tables against writes. */
    abstract String lockTables();

    abstract String countBlocked();

    @ParameterizedTest
    @ValueSource(strings = {"write", "update", "once"})
    void aLostReplyYieldsTheEffectOrAnUnknownOutcome(String call) { // A12, E9
        TcpProxy proxy = proxy();
        GuardSubject far = behind(proxy, 2);
        new LostReplies(proxy, List.of()).run(() -> {
            await(far.advance(resource, first).retryWhen(UNTIL_BACK));
            long before = written();
            return new Trial<>(insertBy(far, call), outcome -> {
                database.awaitIdle();
                boolean isUnknown = outcome.getThrowable() instanceof FencingGuardException e && e.isOutcomeUnknown();
                long effect = outcome.isOnError() ? 0 : 1;
                assertThat(written() - before).isBetween(effect, isUnknown ? 1 : effect);
                if (outcome.getThrowable() instanceof FencingGuardException e && e.isTransient()) {
                    assertThat(written()).as("a retry would write twice").isEqualTo(before);
                }
            });
        });
    }

    @Test
    void aLostReplyToAnAdvanceIsTransient() { // A12, E9
        TcpProxy proxy = proxy();
        GuardSubject far = behind(proxy, 2);
        new LostReplies(proxy, List.of()).run(() -> {
            String name = Database.resource();
            await(far.advance(name, first).retryWhen(UNTIL_BACK));
            return new Trial<>(far.advance(name, second), outcome -> {
                if (database.highest(name) == second.value() && outcome.isOnError()) {
                    assertKind(outcome.getThrowable(), Kind.TRANSIENT);
                    assertThat(outcome.getThrowable()).hasMessageContaining("unconfirmed");
                } else {
                    assertThat(database.highest(name)).isEqualTo((outcome.isOnError() ? first : second).value());
                }
            });
        });
    }

    @Test
    void aCallThatEndsWhileItWaitsForAConnectionIsForgotten() { // G7
        GuardSubject single = single(database);
        await(single.advance(resource, first));
        GuardSession busy = Objects.requireNonNull(await(single.borrow()));

        WeakReference<?> argument =
                argumentOfAFailedWrite(single.with(SHORT_WAIT.replyTimeout(Duration.ofMillis(100))));

        waitUntil("the call's argument is collected", () -> {
            System.gc();
            return argument.refersTo(null);
        });
        await(busy.close());
        await(insertBy(single, "write"));
        assertThat(written()).isOne();
    }

    private WeakReference<?> argumentOfAFailedWrite(GuardSubject subject) {
        byte[] body = new byte[10_000];
        Mono<Integer> write =
                subject.write(resource, first, session -> insert(session).thenReturn(body.length));
        assertFails(write, Kind.TRANSIENT, "no connection within");
        return new WeakReference<>(body);
    }

    private Mono<Void> insertBy(GuardSubject subject, String call) {
        return switch (call) {
            case "write" -> subject.write(resource, first, this::insert);
            case "once" -> subject.once(resource).run(UUID.randomUUID().toString(), this::insert);
            default ->
                subject.update(resource, first, database.sql("INSERT INTO log (resource) VALUES ($1)"), resource)
                        .then();
        };
    }

    @Test
    void callsThatTimeOutOnLockedTablesLeaveNoSessionBehind() { // G12
        await(guard.advance(resource, first));
        GuardSubject hasty = guard.with(FencingGuardOptions.defaults()
                .lockTimeout(Duration.ofMillis(100))
                .replyTimeout(Duration.ofMillis(500)));
        GuardSubject owner = owner();
        GuardSession backup = connect(owner);
        await(backup.run(lockTables()));

        for (int wave = 0; wave < (Boolean.getBoolean("reactivelock.long") ? 120 : 1); wave++) {
            Flux<Mono<Void>> calls = Flux.just("write", "update", "once")
                    .map(call -> insertBy(hasty, call))
                    .concatWithValues(hasty.advance(resource, first));
            assertThat(await(calls.flatMap(Mono::materialize).collectList()))
                    .allMatch(
                            end -> end.getThrowable() instanceof FencingGuardException e && e.kind() != Kind.PERMANENT);
            database.await(countBlocked(), 0);
        }

        await(backup.run(database instanceof MySqlGuardDatabase ? "UNLOCK TABLES" : "ROLLBACK"));
        await(insertBy(guard, "write"));
        assertThat(written()).isEqualTo(1);
    }

    /** Fills a pool, restarts its server, and waits for the server on another pool. */
    final void writesAfter(Runnable restart, D own) {
        GuardSubject pooled = opened(own, Map.of());
        Mono<Long> writes = Flux.range(0, 8)
                .map(i -> Database.resource())
                .flatMap(name -> pooled.advance(name, first).then(pooled.write(name, first, this::insert)))
                .count();
        await(writes);

        restart.run();
        await(opened(own, Map.of()).highestToken(resource).retryWhen(UNTIL_BACK));

        await(writes);
        assertThat(own.number(countWritten())).isEqualTo(16);
    }

    public abstract static class OnPostgres extends OutcomesContract<Database> {
        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Override
        String lockTables() {
            return "BEGIN; LOCK TABLE fencing_guard, fencing_guard_operation IN EXCLUSIVE MODE";
        }

        @Override
        String countBlocked() {
            return "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND application_name = '"
                    + database.schema() + "'";
        }

        @Test
        void writesAfterARestart() { // A13
            try (PostgresServer own = PostgresServer.start()) {
                writesAfter(own::restart, Database.create(own));
            }
        }
    }

    public abstract static class OnMySql extends OutcomesContract<MySqlGuardDatabase> {
        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Override
        String lockTables() {
            return "LOCK TABLES fencing_guard READ LOCAL, fencing_guard_operation READ LOCAL";
        }

        @Override
        String countBlocked() {
            return "SELECT COUNT(*) FROM information_schema.processlist"
                    + " WHERE db = DATABASE() AND state LIKE 'Waiting for table%'";
        }

        @Test
        @Tag("nightly")
        void writesAfterARestartAndUnderTheDefaultAutocommitOff() { // A13, E5
            try (MySqlServer own = MySqlServer.start(database.server().flavour())) {
                MySqlGuardDatabase restarted = MySqlGuardDatabase.create(own, database.url());
                writesAfter(
                        () -> {
                            own.restart();
                            restarted.execute("DO 1"); // without TLS, a driver needs the password in MySQL's cache
                            own.root().execute("SET GLOBAL autocommit = 0");
                        },
                        restarted);
            }
        }
    }
}
