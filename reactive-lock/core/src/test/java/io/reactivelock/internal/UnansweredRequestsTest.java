package io.reactivelock.internal;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Attempts and releases that get an empty reply, or none until a timeout or until the client closes. */
class UnansweredRequestsTest {
    private static final LockRequest REQUEST =
            LockRequest.of("a").leaseTime(ofSeconds(10)).waitTime(ofSeconds(60));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final ScriptedBackend.Queue backend = new ScriptedBackend.Queue();
    private final LockClientOptions options = LockClientOptions.defaults().scheduler(time);
    private final DefaultLockClient client = new DefaultLockClient(backend, options);
    private final List<Object> signals = new ArrayList<>();

    private void subscribe(Mono<?> source) {
        source.subscribe(signals::add, signals::add, () -> signals.add("complete"));
    }

    private Lease acquired() {
        List<Lease> leases = new ArrayList<>();
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7);
        return leases.get(0);
    }

    private void assertUnknown(String message) {
        assertThat(signals).singleElement().isInstanceOfSatisfying(LockBackendException.class, e -> {
            assertThat(e.isOutcomeUnknown()).isTrue();
            assertThat(e).hasMessageEndingWith(message);
        });
    }

    @Test // A4
    void anEmptyReplyToAnAttemptIsUnknownAndCompensated() {
        subscribe(client.tryAcquire(REQUEST));

        backend.attempts.get(0).tryEmitEmpty().orThrow();

        assertUnknown("completed an attempt without a result");
        assertThat(backend.log).containsExactly("try", "leave");
        assertThat(client.runtime.timers.size()).isZero();
    }

    @Test // A4
    void anEmptyReplyToAReleaseIsUnknown() {
        subscribe(acquired().release());

        backend.releases.get(0).tryEmitEmpty().orThrow();

        assertUnknown("completed a release without a result");
    }

    @Test // A4, G7
    void anAttemptThatTimesOutIsCancelled() {
        acquired();
        subscribe(client.tryAcquire(REQUEST));

        time.advanceTimeBy(ofSeconds(10));

        assertUnknown("no answer from the backend within 10s; check the server and the network");
        assertThat(backend.attempts.get(1).currentSubscriberCount()).isZero();
    }

    @Test // C8, G7
    void aReleaseWithoutAReplyIsGivenUpAfterItsLongerLimit() {
        subscribe(acquired().release());

        time.advanceTimeBy(ofSeconds(60));

        assertUnknown("the lock expires after its lease time at the latest");
        assertThat(client.runtime.pendingWork.count()).isZero();
    }

    @Test // C7
    void closingEndsTheWaitForARelease() {
        subscribe(acquired().release());

        client.close().subscribe();
        time.advanceTimeBy(options.disposeTimeout());

        assertUnknown("the lock expires after its lease time at the latest");
    }

    @Test // A3, C7
    void closingAwaitsTheAttemptOfACancelledAcquire() {
        client.acquire(REQUEST).subscribe().dispose();

        subscribe(client.close());
        assertThat(signals).isEmpty();
        backend.granted(0, 7);

        assertThat(backend.log).containsExactly("enqueue", "leave", "dispose");
        assertThat(signals).containsExactly("complete");
    }

    @Test // C7, G7
    void closingUnsubscribesFromAllSignals() {
        Sinks.Many<Holder> losses = Sinks.many().multicast().directBestEffort();
        backend.losses = losses;
        backend.pong.tryEmitEmpty().orThrow();
        DefaultLockClient listening = new DefaultLockClient(backend, options);
        listening.connect().subscribe();
        listening.acquire(REQUEST).subscribe(signals::add);
        backend.granted(0, 7);
        List<Sinks.Many<?>> streams = List.of(backend.signals, losses);
        assertThat(streams).allMatch(stream -> stream.currentSubscriberCount() == 1);

        listening.close().subscribe();

        assertThat(streams).allMatch(stream -> stream.currentSubscriberCount() == 0);
    }

    @Test // A3
    void aSecondSeatNeverReusesAHolderWhoseCompensationMayBePending() {
        Lease first = acquired();
        assertThat(first.backendHolder()).isEqualTo(first.token().holder());
        client.acquire(REQUEST).subscribe(signals::add);
        first.release().subscribe();

        assertThat(backend.commands.get(1).holder()).isNotEqualTo(first.backendHolder());
    }
}
