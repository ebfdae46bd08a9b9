package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.sql.internal.IdleConnectionValidator;
import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.LostPackets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Resets a connection with a pending call if it is proven dead, or shows no activity for the {@code silenceLimit}. It
 * also ends the waits for a connection that are registered with it at that limit. Users' statements have no timeout, so
 * they could otherwise hang on a half-open connection. Each {@code CallRunner} has a detector, which ticks on the
 * parallel scheduler while calls are pending. Thread-safe. (G13)
 *
 * <p>Only TCP can prove a connection dead. The server can confirm that a session is active, but not the opposite: bytes
 * may be on their way to an idle session, and a missing one may be on another server. This class terminates no session.
 *
 * <pre>
 * the evidence about a silent call                 the detector
 * -----------------------------------------------  ---------------------------------------------------------
 * none, after 5 s                                  turns TCP keep-alive on, until the silence ends
 * the peer has not answered one of its packets     tests the idle connections, which may be dead too (G14)
 * the peer answers no keep-alive for 30 s          does nothing, because the operating system fails the call
 * seven retransmissions are not acknowledged       resets the socket
 * the call progresses, or its session is active    starts the limit again
 * anything else, including a probe that fails      warns once after 60 s, and resets the socket at the limit
 * the same, and the lease is lost                  resets the socket after 15 s
 * </pre>
 *
 * <p>All times are ticks of a second, which do not pass while the process is paused. The warning after 60 s is logged
 * once for each detector. Only JDBC reports a lost lease, and a limit below 15 s still applies then.
 */
public final class DeadConnectionDetector {

    private static final Logger LOG = Loggers.getLogger(DeadConnectionDetector.class);

    /** The time without activity after which the detector warns. */
    private static final int WARN_AFTER_TICKS = 60;

    /** The interval for reading the operating system's socket table, which can be large, while no packet is lost. */
    private static final int SOCKET_READ_TICKS = 5;

    private final Duration limit;
    private final SessionActivityProbe activityProbe;
    private final Function<Collection<DriverSocket>, Mono<LostPackets>> socketReader;
    private final IdleConnectionValidator idleValidator;
    private final Set<PendingCalls> busy = ConcurrentHashMap.newKeySet();
    private final Consumer<PendingCalls> onBusy = this::add;
    private final Consumer<PendingCalls> onIdle = busy::remove;

    /** Only a tick changes this map, and ticks follow each other. */
    private final Map<PendingCalls, Silence> silences = new ConcurrentHashMap<>();

    /** The scheduler of the next tick. A tick ends with its scheduler, which an application can replace. */
    private final AtomicReference<@Nullable Scheduler> timer = new AtomicReference<>();

    private final AtomicBoolean isReading = new AtomicBoolean();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    // Only a tick uses this
    private int sinceReading = SOCKET_READ_TICKS;

    /**
     * Creates a detector, which has no timer until a call is pending.
     *
     * @param limit the silence limit, or zero for none
     * @param socketReader asks the operating system about some sockets
     */
    public DeadConnectionDetector(
            Duration limit,
            SessionActivityProbe activityProbe,
            Function<Collection<DriverSocket>, Mono<LostPackets>> socketReader,
            IdleConnectionValidator idleValidator) {
        this.limit = limit;
        this.activityProbe = activityProbe;
        this.socketReader = socketReader;
        this.idleValidator = idleValidator;
    }

    /** Returns a tracker that this detector watches, for one checkout of a connection. */
    public PendingCalls on(PhysicalConnection connection) {
        return new PendingCalls(connection, () -> {}, onBusy, onIdle);
    }

    /** Returns a tracker for a wait for a pooled connection. The detector runs {@code giveUp} at the silence limit. */
    public PendingCalls forConnection(Runnable giveUp) {
        return new PendingCalls(null, giveUp, onBusy, onIdle);
    }

    /** Cancels a request for a connection at the silence limit, and fails. */
    public <T> Mono<T> limit(Mono<T> borrow) {
        return Mono.defer(() -> {
            Sinks.Empty<T> givenUp = Sinks.empty();
            PendingCalls wait = forConnection(
                    () -> givenUp.tryEmitError(new TimeoutException("no connection within the silenceLimit")));
            return Mono.firstWithSignal(wait.during(borrow), givenUp.asMono());
        });
    }

    private void add(PendingCalls pendingCalls) {
        busy.add(pendingCalls);
        keepTicking();
    }

    /**
     * Schedules one tick for all of this detector's calls, and only while a call waits or a silence remains to be
     * cleared, so that an idle guard keeps no timer.
     */
    private void keepTicking() {
        Scheduler known = timer.get();
        Scheduler current = Schedulers.parallel();
        if (known != current && !(busy.isEmpty() && silences.isEmpty()) && timer.compareAndSet(known, current)) {
            current.schedule(() -> tick(current), 1, TimeUnit.SECONDS);
        }
    }

    private void tick(Scheduler scheduler) {
        try {
            silences.values().stream().filter(Silence::hasEnded).forEach(this::forget);
            for (PendingCalls pendingCalls : busy) {
                Silence known = silences.get(pendingCalls);
                Silence silence = known == null ? Silence.of(pendingCalls, limit) : known;
                if (silence != null) {
                    silences.put(pendingCalls, silence);
                    age(silence);
                }
            }
            List<Silence> all = List.copyOf(silences.values());
            readSockets(all.stream().filter(Silence::isLong).toList());
            activityProbe.probeIfDue(all);
        } finally {
            timer.compareAndSet(scheduler, null);
            keepTicking();
        }
    }

    private void forget(Silence silence) {
        silences.remove(silence.pendingCalls);
        silence.restoreSocket();
    }

    /** Adds a tick to a silence, and warns or fails its calls when that is due. */
    private void age(Silence silence) {
        silence.tick();
        if (silence.isAtLimit()) {
            String atLimit = "it has reached the silenceLimit of " + Texts.duration(limit);
            giveUp(silence, silence.isLeaseLost() ? "its lease is lost" : atLimit);
        } else if (silence.sinceActivity() >= WARN_AFTER_TICKS && !hasWarned.getAndSet(true)) {
            LOG.warn(
                    "A database call under a lock has shown no activity for {} s. The guard cannot tell whether it"
                            + " is slow or its connection is dead, and {}. Check the pool, the network and the server."
                            + " Set silenceLimit above the time of your slowest healthy call.",
                    WARN_AFTER_TICKS,
                    limit.isZero() ? "waits without a limit" : "fails it after " + Texts.duration(limit));
        }
    }

    private void readSockets(List<Silence> silent) {
        boolean isDue =
                ++sinceReading >= SOCKET_READ_TICKS || silent.stream().anyMatch(Silence::hasUnacknowledgedPackets);
        List<DriverSocket> silentSockets = silent.stream()
                .flatMap(one -> one.pendingCalls.socket().stream())
                .toList();
        if (isDue && !silentSockets.isEmpty() && isReading.compareAndSet(false, true)) {
            sinceReading = 0;
            socketReader
                    .apply(silentSockets)
                    .doOnNext(lost -> silent.forEach(silence -> evaluate(silence, lost)))
                    .doFinally(end -> isReading.set(false))
                    .subscribe(null, e -> LOG.debug("Could not read the state of the sockets", e));
        }
    }

    /** Resets a connection that is proven dead. At its first lost packet, validates the pool's idle connections. */
    private void evaluate(Silence silence, LostPackets lost) {
        boolean hadMissed = silence.hasUnacknowledgedPackets();
        if (silence.isProvenDead(
                silence.pendingCalls.socket().map(lost::unanswered).orElse(0))) {
            giveUp(silence, "its packets are not acknowledged");
        } else if (!hadMissed && silence.hasUnacknowledgedPackets()) {
            idleValidator.start();
        }
    }

    private void giveUp(Silence silence, String reason) {
        if (!silence.giveUp()) {
            return;
        }
        busy.remove(silence.pendingCalls);
        boolean hasConnection = silence.pendingCalls.connection() != null;
        LOG.warn(
                "Giving up {} after {} s of silence, because {}. Its call fails. Check the network and the server.",
                hasConnection ? "a database connection" : "the wait for a database connection",
                silence.length(),
                reason);
        // A lost lease says nothing about the network.
        if (hasConnection && !silence.isLeaseLost()) {
            idleValidator.start();
        }
    }
}
