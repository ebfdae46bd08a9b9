package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Database.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Advances of several resources in one call. */
public abstract class BulkAdvanceContract<D extends GuardDatabase> extends GuardContract<D> {
    final String a = resource + ":a";
    final String b = resource + ":b";
    final String c = resource + ":c";

    protected BulkAdvanceContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void stopsAtTheFirstStaleToken() { // E1
        await(guard.advance(Map.of(a, first, b, token(40), c, first)));

        Throwable error = failure(guard.advance(Map.of(c, second, b, second, a, second, c + "new", second)));
        assertThat(stale(error).resource()).isEqualTo(b);
        assertThat(stale(error).presented()).isEqualTo(34);
        assertThat(stale(error).highest()).isEqualTo(40);

        assertThat(List.of(database.highest(a), database.highest(b), database.highest(c)))
                .containsExactly(34L, 40L, 33L);
        assertThat(await(guard.highestToken(c + "new"))).isNull();
    }

    @Test
    void locksNoOtherFenceWhileItWaitsForOne() { // E1, E15
        await(guard.advance(Map.of(a, first, b, first, c, first)));
        GuardSession open = checked(b, first);

        Mono<Void> waiting = start(guard.advance(Map.of(a, second, b, second, c, second)));
        database.awaitBlocked("fencing_guard_advance", 1);

        // The waiting advance locks neither the fence before b nor the fence after it.
        await(guard.write(a, second, connection -> connection.run("SELECT 1")));
        await(guard.write(c, first, connection -> connection.run("SELECT 1")));
        await(open.commit());
        await(waiting);
        assertThat(List.of(database.highest(b), database.highest(c))).containsExactly(34L, 34L);
    }

    @Test
    void namesTheResourceOfALockTimeout() { // E4, E13
        await(guard.advance(Map.of(a, first, b, first)));
        GuardSession open = checked(b, first);
        GuardSubject hasty = guard.with(SHORT_WAIT);

        assertFails(hasty.advance(Map.of(a, second, b, second)), Kind.TRANSIENT, "earlier holder's transaction", b);
        await(open.rollback());
    }

    @Test
    void neverDeadlocks() { // E15
        int advances = ReplyDelay.rounds(200, 8);
        await(Flux.range(1, advances)
                .flatMap(i -> guard.advance(numbered(20, i)).onErrorComplete(StaleTokenException.class), 8)
                .then());

        assertThat(count("CASE token WHEN " + advances + " THEN 1 END")).isEqualTo(20);
    }

    @Test
    void reportsEachResourceToTheObserver() {
        List<String> events = Collections.synchronizedList(new ArrayList<>());
        GuardSubject observed = guard.with(PATIENT.observer(new FencingGuardObserver() {
            @Override
            public void advanced(String advanced, FencingToken token, Duration took) {
                events.add(advanced + " " + token.value());
            }
        }));

        await(observed.advance(Map.of(c, first, a, first, b, second)));

        assertThat(events).containsExactly(a + " 33", b + " 34", c + " 33");
    }

    Map<String, FencingToken> numbered(int resources, long value) {
        return IntStream.range(0, resources)
                .mapToObj(i -> resource + ":" + i)
                .collect(Collectors.toMap(Function.identity(), name -> token(value)));
    }

    long count(String expression) {
        return database.number(
                "SELECT count(" + expression + ") FROM fencing_guard WHERE resource LIKE '" + resource + ":%'");
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends BulkAdvanceContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Test
        void keepsNoKeyWhileItWaitsForAFirstAdvance() { // E15
            String advance = "SELECT fencing_guard_advance('" + a + "', %d, '" + first.holder() + "', 60000)";
            GuardSession other = begin(READ_COMMITTED);
            await(other.run(advance.formatted(31)));
            Mono<Void> waiting = start(guard.advance(Map.of(a, first, b, first)));
            database.awaitBlocked("fencing_guard_try_advance", 1);

            // This change of the uncommitted row needs the key of its resource.
            await(other.run(advance.formatted(32)));
            await(other.commit());

            await(waiting);
            assertThat(List.of(database.highest(a), database.highest(b))).containsExactly(33L, 33L);
        }

        @Test
        void takesOneConnectionAndAStatementForAHundredResources() {
            try (TcpProxy proxy = proxy()) {
                GuardSubject counted = behind(proxy, 8);

                await(counted.advance(numbered(250, 33)));

                assertThat(proxy.accepted()).isEqualTo(1);
            }
            assertThat(count("*")).isEqualTo(250);
            assertThat(count("DISTINCT xmin::text")).isEqualTo(3);

            await(guard.advance(numbered(250, 34)));

            assertThat(count("CASE token WHEN 34 THEN 1 END")).isEqualTo(250);
            assertThat(count("DISTINCT xmin::text")).isEqualTo(3);
        }
    }
}
