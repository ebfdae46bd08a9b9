package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Operations that take effect once, without a fence. */
public abstract class RunOnceContract<D extends GuardDatabase> extends GuardContract<D> {
    static final String WIDEN = "ALTER TABLE fencing_guard_operation MODIFY result MEDIUMTEXT CHARACTER SET utf8mb4";

    final OnceSubject once = guard.once(resource);

    protected RunOnceContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void runsOneOfManyConcurrentAttempts() { // T6
        assertThat(await(Flux.range(0, 50)
                        .flatMap(i -> once.run("message", this::work), 16)
                        .count()))
                .isOne();

        assertThat(written()).isOne();
        assertThat(await(once.run("another", this::work))).isEqualTo("done");
        assertThat(await(guard.once(resource + ":another").run("message", this::work)))
                .isEqualTo("done");
    }

    @Test
    void failedWorkLeavesNeitherItsWritesNorItsId() { // T6
        RuntimeException declined = new IllegalStateException("declined");

        assertThat(failure(once.run("id", it -> insert(it).then(Mono.error(declined)))))
                .isSameAs(declined);
        assertFails(
                once.run("id", it -> insert(it).then(it.run("ROLLBACK"))),
                Kind.PERMANENT,
                "the work ended the transaction");

        assertThat(await(once.remember("id", this::work))).isEqualTo("done");
        assertThat(written()).isOne();
    }

    @Test
    void returnsTheStoredResultToARepeat() { // T6
        assertThat(await(once.remember("request", it -> Mono.just("receipt 7"))))
                .isEqualTo("receipt 7");
        assertThat(await(once.run("message", this::work))).isEqualTo("done");

        assertThat(await(once.remember("request", this::work))).isEqualTo("receipt 7");
        assertThat(await(once.run("request", this::work))).isNull();
        assertThat(await(once.remember("message", this::work))).isNull();
        assertThat(written()).isOne();
    }

    @Test
    void keepsIdsAndResultsApartThatACollationEquates() { // T6
        List<String> ids =
                List.of("order", "ORDER", "order ", "\u00f6rder", "o'\\?", "\ud83d\ude00", "\u20ac".repeat(512));

        ids.forEach(id ->
                assertThat(await(once.remember(id, it -> Mono.just(id)))).isEqualTo(id));
        ids.forEach(id -> assertThat(await(once.remember(id, this::work))).isEqualTo(id));
    }

    @Test
    void sharesItsIdsWithTheGuard() { // T6, E9
        await(guard.advance(resource, first));

        assertThat(await(once.run("without", this::work))).isEqualTo("done");
        assertThat(await(guard.writeOnce(resource, first, "without", this::work)))
                .isNull();
        assertThat(await(guard.writeOnce(resource, first, "with", this::work))).isEqualTo("done");
        assertThat(await(once.run("with", this::work))).isNull();
    }

    @Test
    void rollsBackAResultAboveTheLimit() { // T9
        String large = "x".repeat(FenceLimits.MAX_RESULT + 1);
        String longest = "x".repeat(65_535);
        OnceSubject roomy = once.maxResult(longest.length());

        assertThat(failure(once.remember("large", it -> insert(it).thenReturn(large))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(failure(roomy.remember("longest", it -> insert(it).thenReturn(longest + "x"))))
                .hasMessageContaining("at most 65535 characters");
        assertThat(written()).isZero();

        assertThat(await(once.remember("large", it -> Mono.just(large.substring(1)))))
                .hasSize(FenceLimits.MAX_RESULT);
        await(roomy.remember("longest", it -> insert(it).thenReturn(longest)));
        assertThat(await(once.remember("longest", this::work))).isEqualTo(longest);
        assertThat(written()).isOne();
    }

    @Test
    @Tag("nightly")
    void storesTheLongestResultOnAServerWithDefaultSettings() { // T9
        D other = another();
        GuardSubject roomy = single(other);

        if (other instanceof MySqlGuardDatabase) {
            other.execute(WIDEN);
        }
        String longest = "0123456789".repeat(800_000);

        await(roomy.once(resource).maxResult(longest.length()).remember("request", it -> Mono.just(longest)));

        // a failure must not print the text
        assertThat(await(roomy.once(resource)
                        .remember("request", it -> Mono.just("again"))
                        .map(longest::equals)))
                .isTrue();
    }

    @Test
    void reportsARunningAttemptAndLetsOneWaiterTakeOverFromAFailure() { // T3, T6, T10

        Sinks.Empty<Void> end = Sinks.empty();
        open(work -> once.remember("id", work), end);

        assertThat(failure(once.maxWait(Duration.ofMillis(1)).run("id", this::work)))
                .isInstanceOfSatisfying(FencingGuardException.class, e -> {
                    assertThat(e.kind()).isEqualTo(Kind.TRANSIENT);
                    assertThat(e.isStillRunning()).isTrue();
                });
        Mono<List<String>> retries = start(
                Flux.range(0, 4).flatMap(i -> once.remember("id", this::work)).collectList());
        database.awaitBlocked("", 4);
        end.tryEmitError(new IllegalStateException("declined"));

        assertThat(await(retries)).hasSize(4).containsOnly("done");
        assertThat(written()).isOne();
    }

    @Test
    void doesNotLimitTheWorkByTheWaitForAnId() { // T10
        GuardSession holding = begin(READ_COMMITTED);
        await(insert(holding, "contended"));
        Mono<Void> waiting =
                start(guard.once(resource).maxWait(Duration.ofMillis(1)).run("id", it -> insert(it, "contended")));
        database.awaitBlocked("INSERT INTO log", 1);

        await(holding.rollback());

        await(waiting);
        assertThat(written()).isOne();
    }

    @Test
    void forgetsOldIdsInBatchesWithoutAWaitForALockedOne() { // T7, R9
        String other = resource + ":other";
        await(once.run("young", this::work));
        insertDayOldIds(other, 3);
        insertDayOldIds(resource + ":third", 1_001);
        insertDayOldIds(resource, 1_100);
        GuardSession locking = begin(READ_COMMITTED);
        await(locking.run("SELECT token FROM fencing_guard_operation WHERE resource = '" + resource
                + "' AND operation = 'old7' FOR UPDATE"));

        assertThat(await(once.forgetOwn(Duration.ofSeconds(Long.MAX_VALUE)))).isZero();
        assertThat(await(once.forgetOwn(Duration.ofHours(25)))).isZero();
        assertThat(await(once.forgetOwn(Duration.ofHours(23)))).isEqualTo(1_099);
        assertThat(await(guard.once(other).forgetOwn(Duration.ofHours(23)))).isEqualTo(3);
        assertThat(await(once.forgetAllConsumers(Duration.ofHours(23)))).isEqualTo(1_001);

        await(locking.commit());
        assertThat(await(once.forgetOwn(Duration.ofHours(23)))).isOne();
        assertThat(await(once.run("young", this::work))).isNull();
    }

    @Test
    void forgetsNothingAtTheLargestAge() { // T7
        await(once.run("young", this::work));

        assertThat(await(once.forgetAllConsumers(Duration.ofSeconds(Long.MAX_VALUE))))
                .isZero();
    }

    @ParameterizedTest
    @EnumSource
    void reportsALostReplyToTheCommitAsUnknownAndSkipsTheRepeat(Cut cut) { // T6, E9
        TcpProxy proxy = proxy();
        OnceSubject distant = behind(proxy, 1).once(resource);
        Sinks.Empty<Void> end = Sinks.empty();
        Mono<String> lost = open(work -> distant.run("message", work), end);
        withholdLastReply(proxy, end::tryEmitEmpty, () -> written() > 0);

        proxy.cut(cut);

        assertFails(lost, Kind.UNKNOWN);
        proxy.heal();
        assertThat(await(distant.run("message", this::work))).isNull();
        assertThat(written()).isOne();
    }

    @Test
    void rejectsBadArgumentsAtCallTime() {
        assertRejected(() -> guard.once(""), "must");
        assertRejected(() -> once.run("", this::work), "operation");
        assertRejected(() -> once.run("id\ud83d", this::work), "unpaired surrogate");
        assertRejected(() -> guard.once("\ude00"), "unpaired surrogate");
        assertRejected(() -> once.forgetAllConsumers(Duration.ZERO), "at least 1 second");
        assertRejected(() -> once.forgetOwn(Duration.ofMillis(999)), "at least 1 second");
        assertRejected(() -> once.maxWait(Duration.ZERO), "max wait must be at least 1 ms");
        assertRejected(() -> once.maxWait(PATIENT.replyTimeout()), "max wait must be");
        assertRejected(() -> once.maxResult(0), "from 1 to 8000000");
        assertRejected(() -> once.maxResult(8_000_001), "from 1 to 8000000");
    }

    Mono<String> work(GuardSession session) {
        return insert(session).thenReturn("done");
    }

    private void insertDayOldIds(String consumer, int count) {
        database.execute(IntStream.rangeClosed(1, count)
                .mapToObj(i -> "('%s', 'old%d', %s)".formatted(consumer, i, database.daysAgo(1)))
                .collect(Collectors.joining(
                        ", ", "INSERT INTO fencing_guard_operation (resource, operation, done_at) VALUES ", "")));
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends RunOnceContract<MySqlGuardDatabase> {
        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @ParameterizedTest
        @ValueSource(strings = {"", "STRICT_ALL_TABLES"})
        void rollsBackAResultThatItsColumnCannotHold(String mode) { // T9
            OnceSubject roomy =
                    opened(database, Map.of("sql_mode", mode)).once(resource).maxResult(100_000);
            String longest = "x".repeat(65_535);

            // a strict session cuts trailing spaces silently too
            for (String result : List.of("\u20ac".repeat(21_846), longest + "x", longest + " ")) {
                Throwable error =
                        failure(roomy.remember("request", it -> insert(it).thenReturn(result)));
                assertKind(error, Kind.PERMANENT);
                assertThat(error).hasMessageEndingWith(WIDEN);
            }
            assertThat(written()).isZero();

            await(roomy.remember("request", it -> Mono.just(longest)));
            assertThat(await(roomy.remember("request", this::work))).isEqualTo(longest);
        }
    }
}
