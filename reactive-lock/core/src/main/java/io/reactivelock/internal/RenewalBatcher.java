package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.LockObserver.RenewalRound;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Sends the renewals that are due together in one round, on the timer's thread. Very many renewals are spread over
 * several rounds, so that the backend stays free for other requests. A lock repeats an unanswered renewal itself.
 */
final class RenewalBatcher extends TimerEntry {
    private static final int MAX_PER_ROUND = 1_000;
    private static final long ROUND_GAP_NANOS = 10_000_000;

    private final LockBackend backend;
    private final ClientRuntime runtime;

    /** Only the timer's thread uses this map. The timer is set exactly while it has entries. */
    private final Map<Grant, NamedLock> waiting = new LinkedHashMap<>();

    private final Set<Round> pendingRounds = ConcurrentHashMap.newKeySet();
    private final Queue<Runnable> delayedReleases = new ConcurrentLinkedQueue<>();
    private volatile boolean sending;

    /** The renewals of one request. */
    private static final class Round {
        final Map<Holder, NamedLock> unanswered = new ConcurrentHashMap<>();
        final Sinks.Empty<Void> answered = Sinks.empty();

        /** The longest time that a reply can prove, for each lease that has changed its lease time. */
        final Map<Holder, Duration> provable = new ConcurrentHashMap<>();

        final List<Renewal> renewals = new ArrayList<>();
    }

    RenewalBatcher(LockBackend backend, ClientRuntime runtime) {
        this.backend = backend;
        this.runtime = runtime;
    }

    /** Adds a grant to the next round, which follows all timers that are due now. Called on the timer's thread. */
    void add(Grant grant, NamedLock lock, long now) {
        if (waiting.isEmpty()) {
            runtime.timers.place(this, now);
        }
        waiting.put(grant, lock);
    }

    @Override
    void onDue(long now) {
        sending = true;
        ForeignCode.run("Could not send a round of renewals", this::sendRound);
        sending = false;
        sendDelayedReleases();
        if (!waiting.isEmpty()) {
            runtime.timers.place(this, runtime.clock.nanos() + ROUND_GAP_NANOS);
        }
    }

    /**
     * Returns whether a release must use {@link #sendAfterRound}. A round either sees that the grant has ended and
     * omits it, or the release sees the round. No renewal can therefore follow its release. (B5)
     */
    boolean isSending() {
        return sending;
    }

    /** Sends a release when the current round has been sent, without waiting for its reply. */
    void sendAfterRound(Runnable release) {
        delayedReleases.add(release);
        if (!sending) {
            sendDelayedReleases(); // the round ended before the release was added
        }
    }

    private void sendDelayedReleases() {
        for (Runnable next = delayedReleases.poll(); next != null; next = delayedReleases.poll()) {
            runtime.signalThreads.run(next);
        }
    }

    /** Completes when no sent renewal of this holder awaits its reply. */
    Mono<Void> whenAnswered(Holder holder) {
        return Flux.fromIterable(pendingRounds)
                .filter(round -> round.unanswered.containsKey(holder))
                .flatMap(round -> round.answered.asMono())
                .then();
    }

    private void sendRound() {
        Round round = new Round();
        List<Renewal> renewals = fill(round);
        if (renewals.isEmpty()) {
            return;
        }
        LeaseClock.Timestamp sent = runtime.clock.timestamp();
        pendingRounds.add(round);
        Flux<RenewalResult> results = ForeignCode.flux(() -> backend.renew(renewals));
        (runtime.observation.isObserved() ? observed(results, renewals.size(), sent) : results)
                .subscribe(result -> onResult(round, result, sent), e -> onEnd(round, e), () -> onEnd(round, null));
    }

    private List<Renewal> fill(Round round) {
        List<Renewal> renewals = round.renewals;
        Iterator<Map.Entry<Grant, NamedLock>> oldest = waiting.entrySet().iterator();
        long now = runtime.clock.nanos();
        while (oldest.hasNext() && renewals.size() < MAX_PER_ROUND) {
            Map.Entry<Grant, NamedLock> next = oldest.next();
            Grant grant = next.getKey();
            NamedLock lock = next.getValue();
            oldest.remove();
            if (!grant.hasEnded()) {
                round.unanswered.put(grant.holder, lock);
                Duration time = grant.renewalTime(lock.terms.leaseTime(), now);
                renewals.add(new Renewal(lock.terms.name(), grant.holder, time));
                if (grant.hasOwnLeaseTime()) {
                    shortestUnanswered(grant.holder).ifPresent(shortest -> round.provable.put(grant.holder, shortest));
                }
            }
        }
        return renewals;
    }

    /** An unanswered renewal can reach the store after the next one, and set its own time again. (B1, C12) */
    private Optional<Duration> shortestUnanswered(Holder holder) {
        return pendingRounds.stream()
                .filter(round -> round.unanswered.containsKey(holder))
                .flatMap(round -> round.renewals.stream())
                .filter(renewal -> renewal.holder().equals(holder))
                .map(Renewal::leaseTime)
                .min(Duration::compareTo);
    }

    private void onResult(Round round, RenewalResult result, LeaseClock.Timestamp sent) {
        NamedLock lock = round.unanswered.remove(result.holder());
        if (round.unanswered.isEmpty()) {
            finish(round);
        }
        if (lock == null) {
            return;
        }
        if (result instanceof RenewalResult.Renewed renewed) {
            Duration limit = round.provable.getOrDefault(result.holder(), renewed.leaseTime());
            lock.onRenewed(
                    limit.compareTo(renewed.leaseTime()) < 0
                            ? new RenewalResult.Renewed(result.holder(), limit)
                            : renewed,
                    sent);
        } else {
            lock.onTaken(result.holder());
        }
    }

    /** A renewal without a result has an unknown outcome, even if the request completed. (B6) */
    private void onEnd(Round round, @Nullable Throwable error) {
        finish(round);
        round.unanswered.forEach((holder, lock) -> lock.onRenewalFailed(
                holder, error == null ? BackendErrors.emptyReply(lock.terms.name(), "a renewal") : error));
    }

    private void finish(Round round) {
        pendingRounds.remove(round);
        round.answered.tryEmitEmpty();
    }

    private Flux<RenewalResult> observed(Flux<RenewalResult> results, int leases, LeaseClock.Timestamp sent) {
        AtomicInteger renewed = new AtomicInteger();
        AtomicInteger lost = new AtomicInteger();
        return results.doOnNext(result -> (result instanceof RenewalResult.Renewed ? renewed : lost).incrementAndGet())
                .doFinally(end -> runtime.observation.report(observer -> observer.renewalRound(new RenewalRound(
                        leases,
                        renewed.get(),
                        lost.get(),
                        leases - renewed.get() - lost.get(),
                        Duration.ofNanos(runtime.clock.nanos() - sent.nanos())))));
    }
}
