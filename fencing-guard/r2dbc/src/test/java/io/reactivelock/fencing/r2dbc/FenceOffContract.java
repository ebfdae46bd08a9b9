package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.FencingGuard.NOBODY;
import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static io.reactivelock.fencing.r2dbc.Database.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.PostgresFence;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The scenarios of {@code fenceOff} and {@code highestToken}, for every driver. */
public abstract class FenceOffContract extends GuardContract {
    private static final String INSERT = "INSERT INTO log (resource) VALUES ($1)";
    private static final String FENCE_OFF = "UPDATE fencing_guard SET token";

    protected FenceOffContract(GuardSubject.Driver driver) {
        super(driver);
    }

    @ParameterizedTest
    @ValueSource(longs = {33, 40})
    @DisplayName("O4: no call accepts a token up to the value, and every call accepts the successor")
    void rejectsTokensOnEveryPath(long upTo) {
        guard.advance(resource, first).block(PATIENCE);
        GuardSession session = connect(guard);

        assertThat(guard.fenceOff(resource, upTo).block(PATIENCE)).isTrue();

        assertThat(guard.highestToken(resource).block(PATIENCE)).isEqualTo(new FencingToken(upTo, NOBODY));
        for (FencingToken late :
                List.of(first, new FencingToken(upTo, first.holder()), new FencingToken(upTo, NOBODY))) {
            allFail(
                    everyPath(session, late),
                    e -> assertThat(stale(e).highest()).isEqualTo(upTo));
        }
        assertThat(advancesWithGrant(new FencingToken(upTo, first.holder()))).isFalse();
        assertThat(written()).isZero();
        FencingToken successor = token(upTo + 1);
        assertThat(advancesWithGrant(successor)).isTrue();
        Flux.concat(everyPath(session, successor).map(Mono::then)).blockLast(PATIENCE);
        assertThat(written()).isEqualTo(3);
    }

    @Test
    void aTokenWithAZeroHolderWorksUntilItIsFencedOff() {
        FencingToken external = new FencingToken(33, NOBODY);
        GuardSession session = connect(guard);
        Flux.concat(everyPath(session, external).map(Mono::then)).blockLast(PATIENCE);

        guard.fenceOff(resource, 33).block(PATIENCE);

        allFail(everyPath(session, external), GuardContract::stale);
    }

    @Test
    @DisplayName("O4: a resource without a fence stays without one")
    void insertsNoFence() {
        assertThat(guard.fenceOff(resource, 33).block(PATIENCE)).isFalse();

        assertThat(guard.highestToken(resource).blockOptional(PATIENCE)).isEmpty();
        assertThat(database.highest(resource)).isZero();
    }

    @Test
    void keepsAHigherFenceAndItsHolder() {
        guard.advance(resource, second).block(PATIENCE);

        assertThat(guard.fenceOff(resource, 33).block(PATIENCE)).isTrue();

        assertThat(guard.highestToken(resource).block(PATIENCE)).isEqualTo(second);
        assertThat(guard.update(resource, second, INSERT, resource).block(PATIENCE))
                .isEqualTo(1);
    }

    @Test
    void waitsForTheCommitOfAGuardedTransaction() {
        guard.advance(resource, first).block(PATIENCE);
        GuardSession open = begin("READ COMMITTED");
        guard.check(open, resource, first).then(open.run(INSERT, resource)).block(PATIENCE);

        Mono<Boolean> fenced = start(patient().fenceOff(resource, 33));
        database.awaitBlocked(FENCE_OFF, 1);
        assertThat(guard.highestToken(resource).block(PATIENCE)).isEqualTo(first);
        open.commit().block(PATIENCE);

        assertThat(fenced.block(PATIENCE)).isTrue();
        assertThat(written()).isEqualTo(1);
    }

    @Test
    void keepsAFenceThatRisesDuringTheWait() {
        guard.advance(resource, first).block(PATIENCE);
        GuardSession open = begin("READ COMMITTED");
        guard.check(open, resource, second).block(PATIENCE);

        Mono<Boolean> fenced = start(patient().fenceOff(resource, 33));
        database.awaitBlocked(FENCE_OFF, 1);
        open.commit().block(PATIENCE);

        assertThat(fenced.block(PATIENCE)).isTrue();
        assertThat(guard.highestToken(resource).block(PATIENCE)).isEqualTo(second);
    }

    @Test
    void namesTheBlockingSessionAtTheLockTimeout() {
        guard.advance(resource, first).block(PATIENCE);
        GuardSession open = begin("READ COMMITTED");
        guard.check(open, resource, first).block(PATIENCE);
        Long pid = open.number("SELECT pg_catalog.pg_backend_pid()::pg_catalog.int8")
                .block(PATIENCE);
        GuardSubject hasty = guard.with(FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(50)));

        allFail(Flux.just(hasty.fenceOff(resource, 33)), e -> {
            assertKind(e, Kind.TRANSIENT);
            assertThat(e).hasMessageContainingAll(resource, "pid " + pid + ",", database.schema());
        });

        open.rollback().block(PATIENCE);
        assertThat(guard.highestToken(resource).block(PATIENCE)).isEqualTo(first);
    }

    @Test
    void rejectsTheFloorAndValuesOutOfRange() {
        guard.advance(resource, first).block(PATIENCE);

        for (long upTo : new long[] {0, -1, PostgresFence.MAX_TOKEN + 1}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> guard.fenceOff(resource, upTo).block(PATIENCE))
                    .withMessageContaining("upTo must be 1 to");
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> guard.fenceOff("", 1).block(PATIENCE));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> guard.highestToken("").block(PATIENCE));
    }

    private GuardSubject patient() {
        return guard.with(FencingGuardOptions.defaults()
                .replyTimeout(PATIENCE.multipliedBy(2))
                .lockTimeout(PATIENCE));
    }

    private Flux<Mono<?>> everyPath(GuardSession session, FencingToken token) {
        return Flux.just(
                guard.advance(resource, token),
                guard.advance(Map.of(resource, token)),
                guard.advance(Map.of(resource, token, resource + ":later", token)),
                inTransaction(session, guard.check(session, resource, token)),
                inTransaction(session, guard.check(session, Map.of(resource, token))),
                guard.write(resource, token, it -> it.run(INSERT, resource)),
                guard.writeOnce(resource, token, "once", it -> it.run(INSERT, resource)),
                guard.update(resource, token, INSERT, resource),
                guard.update(
                        resource, token, "UPDATE log SET seq = 1 WHERE resource OPERATOR(pg_catalog.=) $1", resource),
                guard.update(resource, token, "DELETE FROM log WHERE false"));
    }

    private static Mono<Void> inTransaction(GuardSession session, Mono<Void> check) {
        return session.begin()
                .then(check)
                .onErrorResume(e -> session.rollback().then(Mono.error(e)))
                .then(session.commit());
    }

    /** Calls the function with which the PostgreSQL lock backend advances a fence. */
    private boolean advancesWithGrant(FencingToken token) {
        String call = "SELECT fencing_guard_try_advance('%s', %d, '%s')::int::bigint";
        return database.number(call.formatted(resource, token.value(), token.holder())) == 1;
    }

    private long written() {
        return database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'");
    }
}
