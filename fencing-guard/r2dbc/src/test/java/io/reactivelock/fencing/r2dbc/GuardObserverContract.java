package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** The events of the guard. */
public abstract class GuardObserverContract<D extends GuardDatabase> extends GuardContract<D> {
    final List<String> events = new CopyOnWriteArrayList<>();
    final ForgetfulBackend backend = new ForgetfulBackend(true);
    final LockClient locks = LockClient.create(backend);
    final FencingGuardOptions observed = PATIENT.observer(new Recorder());
    final GuardSubject seen = guard.with(observed);

    protected GuardObserverContract(GuardPair<D> pair) {
        super(pair);
    }

    @AfterEach
    void close() {
        await(locks.close());
    }

    @Test
    void reportsAdvancesAndRejectionsWithBothTokens() { // E1
        await(seen.advance(resource, second));
        failure(seen.advance(resource, first));
        failure(seen.write(resource, first, session -> Mono.empty()));
        failure(seen.writeOnce(resource, first, "pay", session -> Mono.empty()));
        failure(seen.update(resource, first, DELETE_NONE));
        GuardSession session = begin(READ_COMMITTED);
        failure(seen.check(session, resource, first));

        assertThat(events)
                .containsExactly(
                        "advanced 34",
                        "refused 33 for 34",
                        "refused 33 for 34",
                        "refused 33 for 34",
                        "refused 33 for 34",
                        "refused 33 for 34");
    }

    @Test
    void reportsARejectionInsideAnotherWriteOnce() {
        String other = Database.resource();
        await(guard.advance(other, second));
        await(guard.advance(resource, first));

        failure(seen.write(resource, first, session -> seen.check(session, other, first)));

        assertThat(events).containsExactly("refused 33 for 34");
    }

    @Test
    void reportsNoErrorOfTheWork() {
        await(guard.advance(resource, first));

        failure(seen.write(resource, first, session -> Mono.error(new IllegalStateException("sold out"))));

        assertThat(events).isEmpty();
    }

    @Test
    void reportsTheRetryAfterALostCounter() { // D4
        await(guard.advance(resource, Database.token(1_000)));

        await(seen.withLock(locks, LockRequest.of(resource), token -> Mono.just(token.value())));

        assertThat(events).containsExactly("refused 1 for 1000", "retried after 1000", "advanced 1001");
    }

    @Test
    void reportsAnUnknownOutcome() { // E9
        await(guard.advance(resource, first));
        TcpProxy proxy = proxy();
        GuardSubject behind = behind(proxy, 1).with(observed);

        failure(behind.write(
                resource,
                first,
                session -> session.number("SELECT 1")
                        .then(Mono.fromRunnable(() -> proxy.cutAfterRequestBytes(1, Cut.RESET)))));

        assertThat(events).containsExactly("failed " + Kind.UNKNOWN);
    }

    @Test
    void ignoresErrorsOfTheObserver() {
        GuardSubject throwing = guard.with(PATIENT.observer(new FencingGuardObserver() {
            @Override
            public void advanced(String advancedResource, FencingToken token, Duration took) {
                throw new IllegalStateException("on purpose");
            }

            @Override
            public void refused(StaleTokenException refusal) {
                throw new NoClassDefFoundError("on purpose");
            }
        }));

        await(throwing.advance(resource, second));
        stale(failure(throwing.advance(resource, first)));
    }

    @Test
    void reportsOneRejectionForACheckOfSeveralResources() {
        String other = resource + ":other";
        await(guard.advance(Map.of(resource, first, other, second)));
        GuardSession session = begin(READ_COMMITTED);

        await(seen.check(session, Map.of(resource, first, other, second)));
        assertStale(seen.check(session, Map.of(resource, first, other, first)), 34);

        assertThat(events).containsExactly("refused 33 for 34");
    }

    private final class Recorder implements FencingGuardObserver {
        @Override
        public void advanced(String advancedResource, FencingToken token, Duration took) {
            assertThat(advancedResource).isEqualTo(resource);
            assertThat(took).isPositive();
            events.add("advanced " + token.value());
        }

        @Override
        public void refused(StaleTokenException refusal) {
            events.add("refused " + refusal.presented() + " for " + refusal.highest());
        }

        @Override
        public void retried(StaleTokenException refusal) {
            events.add("retried after " + refusal.highest());
        }

        @Override
        public void failed(FencingGuardException failure) {
            events.add("failed " + failure.kind());
        }
    }
}
