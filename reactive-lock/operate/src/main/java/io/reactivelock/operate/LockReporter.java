package io.reactivelock.operate;

import io.reactivelock.Lease;
import io.reactivelock.LockObserver;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * An observer that tells operators about one lock client: its application and host, and the writes that its guard has
 * rejected. Register it with the client and with the guard. Thread-safe.
 *
 * <pre>{@code
 * LockReporter reporter = LockReporter.create(backend, ClientInfo.ofThisProcess("billing"));
 * LockClient locks = LockClient.create(backend, LockClientOptions.defaults().observer(reporter));
 * FencingGuardOptions guardOptions = FencingGuardOptions.defaults().observer(reporter);
 * }</pre>
 *
 * <p>The reporter writes one note every five minutes while the client is active, and at most one note per second for
 * rejected writes. It has no timer and needs no closing. A failed write is logged and affects no lock. On a store
 * without {@link LockBackend#notes() notes}, the reporter does nothing.
 */
public final class LockReporter implements LockObserver, FencingGuardObserver {
    private static final Logger LOG = Loggers.getLogger(LockReporter.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration DESCRIPTION_INTERVAL = Duration.ofMinutes(5);
    private static final Duration REFUSAL_INTERVAL = Duration.ofSeconds(1);

    /** No client has this id, because an id has only 48 bits. */
    private static final long UNKNOWN_CLIENT = -1;

    private final NoteBoard notes;
    private final ClientInfo info;
    private final Scheduler clock;
    private final AtomicLong nextDescription;
    private final AtomicLong nextRefusal;
    private volatile long client = UNKNOWN_CLIENT;

    LockReporter(LockBackend backend, ClientInfo info, Scheduler clock) {
        this.info = info;
        this.clock = clock;
        notes = new NoteBoard(backend, new ReplyTimer(clock, TIMEOUT));
        nextDescription = new AtomicLong(clock.now(TimeUnit.NANOSECONDS));
        nextRefusal = new AtomicLong(nextDescription.get());
    }

    /**
     * Creates the reporter of one client.
     *
     * @param backend the client's backend
     * @param info the description that operators see
     * @return the reporter
     */
    public static LockReporter create(LockBackend backend, ClientInfo info) {
        return new LockReporter(
                Objects.requireNonNull(backend, "backend"),
                Objects.requireNonNull(info, "info"),
                Schedulers.parallel());
    }

    /**
     * Tells operators that the work of a released lease has ended, although {@code holdAtLeast} keeps its lock taken. A
     * revocation then frees that lock without waiting. Call it only if no other lease of this client can use the same
     * grant, as in a process that runs one job.
     *
     * <p>Each subscription writes one note, and cancelling only stops the wait.
     *
     * @param lease the released lease
     * @param kept how long the lock can stay taken; positive
     * @return a {@code Mono} that completes when the note is stored, or at once if the store has no notes
     */
    public Mono<Void> finished(Lease lease, Duration kept) {
        if (kept.isNegative() || kept.isZero()) {
            throw new IllegalArgumentException("the time must be positive, but was " + Texts.duration(kept));
        }
        return notes.finished(lease.backendHolder(), lease.token().value(), kept);
    }

    @Override
    public void acquireQueued(Acquire acquire) {
        describe(acquire.holder().client());
    }

    @Override
    public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
        describe(acquire.holder().client());
    }

    @Override
    public void renewalRound(RenewalRound round) {
        if (client != UNKNOWN_CLIENT) {
            describe(client);
        }
    }

    @Override
    public void refused(StaleTokenException refusal) {
        if (isDue(nextRefusal, REFUSAL_INTERVAL)) {
            notes.refused(refusal, info)
                    .subscribe(
                            null,
                            failure -> LOG.warn(
                                    "resource '" + refusal.resource()
                                            + "': a rejected write was not noted for operators; check the lock store",
                                    failure));
        }
    }

    private void describe(long id) {
        if (isDue(nextDescription, DESCRIPTION_INTERVAL)) {
            client = id;
            notes.describe(id, info)
                    .subscribe(null, failure -> LOG.warn("the client's description was not stored", failure));
        }
    }

    /** Returns true for one caller in each interval. */
    private boolean isDue(AtomicLong next, Duration interval) {
        long now = clock.now(TimeUnit.NANOSECONDS);
        long due = next.get();
        return now - due >= 0 && next.compareAndSet(due, now + interval.toNanos());
    }
}
