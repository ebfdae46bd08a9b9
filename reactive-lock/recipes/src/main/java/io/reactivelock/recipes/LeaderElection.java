package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.locking.RolledBackWrites;
import io.reactivelock.recipes.internal.Notes;
import io.reactivelock.shared.internal.RepeatedWarning;
import io.reactivelock.shared.internal.Standby;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * An election of one leader among many instances. The holder of the lock is the leader. Each term is a lease, with a
 * fencing token that no other term has. Thread-safe.
 *
 * <p>With a {@link #guard}, each term advances its fence before the work starts. Let a rejected write fail the work, so
 * that the next term gets a new token.
 *
 * <pre>{@code
 * LeaderElection election = LeaderElection.create(locks, "pod-3");
 *
 * Disposable candidate = election
 *         .takePart(LockRequest.of("billing").leaseTime(Duration.ofSeconds(10)), term -> bill(term.token()))
 *         .subscribe();
 *
 * election.leader(LockRequest.of("billing")).subscribe(System.out::println);
 * }</pre>
 */
@CheckReturnValue
public final class LeaderElection {
    /** How often a leader refreshes its note per lease time. The note expires after one lease time. */
    private static final int NOTES_PER_LEASE_TIME = 3;

    /** The shortest lifetime of a note, used to remove it. */
    private static final Duration GONE = Duration.ofMillis(1);

    private static final Duration APPLICATION_KEPT = Duration.ofDays(400);

    private static final Logger LOG = Loggers.getLogger(LeaderElection.class);

    private final LockClient locks;
    private final String instance;
    private final String application;
    private final @Nullable FencingGuard guard;
    private final Scheduler timer;
    private final Notes notes;

    private LeaderElection(LockClient locks, String instance, String application, @Nullable FencingGuard guard) {
        this.locks = locks;
        this.instance = instance;
        this.application = application;
        this.guard = guard;
        this.timer = locks.options().scheduler().orElseGet(Schedulers::parallel);
        this.notes = new Notes(locks, timer);
    }

    /**
     * Creates an election. The instance becomes a candidate when you subscribe to {@link #takePart}, {@link #lead} or
     * {@link #campaign}.
     *
     * @param locks the lock client
     * @param instance the name that other instances see, 1 to 512 bytes of UTF-8
     * @return the election
     * @throws IllegalArgumentException if the instance name is empty or too long
     */
    public static LeaderElection create(LockClient locks, String instance) {
        Objects.requireNonNull(locks, "locks");
        return new LeaderElection(locks, Notes.requireInstance(instance), "", null);
    }

    /**
     * Advances a guard's fence at the start of each term, as {@link FencingGuard#withLock} does. An instance whose
     * advance fails steps down before its work starts, and campaigns again as after a failure of the lock.
     *
     * @param value the guard of the storage that the leader writes to
     * @return a changed copy
     */
    public LeaderElection guard(FencingGuard value) {
        return new LeaderElection(locks, instance, application, Objects.requireNonNull(value, "guard"));
    }

    /**
     * Names the application, so that two applications cannot share an election unnoticed. One lease time after it has
     * joined, a candidate logs an error if an application with another name leads. It stays a candidate.
     *
     * @param name the name that all instances of the application share
     * @return a changed copy
     */
    public LeaderElection application(String name) {
        return new LeaderElection(locks, instance, Texts.excerpt(name.strip()), guard);
    }

    /**
     * Runs the work as the leader, and ends when the work ends.
     *
     * <p>On subscription, waits without a time limit until this instance leads. Then calls the function and emits the
     * work's values, like {@link LockClient#withLockMany}. When the work completes or fails, this instance steps down
     * and the result ends in the same way. Use {@code repeat()} to campaign again. Releasing the lease ends both the
     * term and the work. Cancelling cancels the work and steps down.
     *
     * <p>If the term is lost, the work is cancelled. After the client's maximum back-off, this instance campaigns again
     * and calls the function for its next term.
     *
     * <p>A {@link LockBackendException} of the lock never ends the result, even if it is permanent: a rejected login, a
     * missing table or a missing permission can be repaired while the application runs. A warning gives the reason at
     * once, and then once a minute. This instance campaigns again after a delay that grows from the client's maximum
     * back-off up to the lease time. The result fails only with the work's error or
     * {@link io.reactivelock.LockClientDisposedException}.
     *
     * @param request the election's lock; after a leader dies, there is no leader for up to its lease time
     * @param work the work to run as the leader
     * @param <T> type of the values
     * @return the work's values
     */
    public <T> Flux<T> lead(LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return this.<T>untilWorkEnds(request, work).onErrorMap(WorkFailure.class, WorkFailure::reason);
    }

    private <T> Flux<T> untilWorkEnds(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        Function<Lease, Flux<T>> inTerm = term -> withNote(request, term, work);
        LockRequest terms = request.nonReentrant();
        Flux<T> candidacy = (guard == null
                        ? locks.<T>withLockMany(terms, inTerm)
                        : guard.<T>withLockMany(locks, terms, inTerm))
                .contextWrite(Standby.on(request.name()))
                .retryWhen(Retry.from(ends -> {
                    Setbacks setbacks = new Setbacks(request);
                    return ends.concatMap(end -> setbacks.beforeNextCampaign(end.failure()))
                            .onErrorStop(); // G11: a skipped failure would leave the election without an end
                }));
        return application.isEmpty()
                ? candidacy
                : Flux.using(() -> verifyLeader(request).subscribe(), _ -> candidacy, Disposable::dispose);
    }

    /** Compares the tokens, because a leader without an application name leaves its predecessor's note. */
    private Mono<?> verifyLeader(LockRequest request) {
        return Mono.delay(request.leaseTime(), timer)
                .flatMap(_ -> locks.notes().isEmpty() ? Mono.empty() : notes.read(applicationNote(request)))
                .filter(note -> !note.text().equals(application))
                .filterWhen(note -> leader(request).map(leader -> leader.token() == note.token()))
                .doOnNext(note -> LOG.error("Election '" + request.name() + "' is led by the application "
                        + Texts.quoted(note.text()) + ", so '" + application + "' does not run its work; rename the"
                        + " election in one of them, or give them one application name if they share it"))
                .onErrorComplete(); // the campaign reports a failure of the store
    }

    private static LockRequest applicationNote(LockRequest election) {
        return Notes.prefixed("reactive-lock:application:", election);
    }

    /**
     * Stays a candidate until cancelled, and runs the work in each term of this instance.
     *
     * <p>Behaves like {@link #lead}, but continues after the work ends. Work that completes or fails ends the term, so
     * that another instance can lead. A failure is logged. After the client's maximum back-off, this instance campaigns
     * again. Cancelling cancels the work and steps down. The result never completes, and fails only with
     * {@link io.reactivelock.LockClientDisposedException}.
     *
     * @param request the election's lock; after a leader dies, there is no leader for up to its lease time
     * @param work the work to run as the leader
     * @return the candidacy
     */
    public Mono<Void> takePart(LockRequest request, Function<? super Lease, ? extends Publisher<?>> work) {
        RepeatedWarning failures = warning(request, "steps down because its work failed");
        return this.<Object>untilWorkEnds(request, work)
                .then()
                .doOnSuccess(done -> failures.reset())
                .onErrorResume(WorkFailure.class, e -> Mono.fromRunnable(() -> failures.log(e.reason())))
                .then(pause())
                .repeat()
                .then();
    }

    /**
     * Emits the lease of each term of this instance.
     *
     * <p>On subscription, waits until this instance leads. {@link Lease#lost()} signals when to stop working, and
     * {@link Lease#release()} steps down. In both cases this instance campaigns again after the client's maximum
     * back-off, so that other instances come first. The result never completes, and fails like {@link #lead}.
     *
     * <p>The lease belongs to the subscription, and cancelling steps down. {@code next()} and {@code take(1)} therefore
     * end the term at once. For a single piece of work, prefer {@code lead}, which cancels the work when the term is
     * lost.
     *
     * @param request the election's lock
     * @return the leases, one for each term
     */
    public Flux<Lease> campaign(LockRequest request) {
        return lead(request, term -> Flux.<Lease>never().startWith(term))
                .repeatWhen(terms -> terms.concatMap(term -> pause()));
    }

    /**
     * Returns the current leader. Any instance can call it.
     *
     * <p>On subscription, reads the note that the leader keeps beside the lock. A dead leader is reported for up to one
     * lease time, so use the result for information only. Fails with {@link LockBackendException} if the backend does
     * not reply within the wait time.
     *
     * @param request the lock name and the wait time
     * @return the leader, or empty if there is none or it has not written its note yet
     * @throws IllegalStateException if the backend keeps no notes
     */
    public Mono<Leader> leader(LockRequest request) {
        return notes.read(request).map(note -> new Leader(note.text(), note.token(), note.since()));
    }

    /** Runs the work and refreshes the leader's note. Both end with the term, even if the work releases the lease. */
    private <T> Flux<T> withNote(
            LockRequest request, Lease term, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        Duration kept = request.leaseTime();
        long token = term.token().value();
        if (!application.isEmpty()) {
            notes.leave(applicationNote(request), token, application, APPLICATION_KEPT)
                    .subscribe();
        }
        Flux<?> refreshes = notes.leave(request, token, instance, kept)
                .repeatWhen(written -> written.delayElements(kept.dividedBy(NOTES_PER_LEASE_TIME), timer))
                .takeUntilOther(term.lost());
        return term.failIfLost()
                // A write that was rolled back is a failure of the work, and not of the advance.
                .thenMany(RolledBackWrites.failIfAny(Flux.<T>defer(() -> Flux.from(work.apply(term)))))
                // A guard can reject the writes of a lost term before the loss is signalled.
                .onErrorResume(e -> term.failIfLost().then(Mono.error(new WorkFailure(e))))
                .takeUntilOther(refreshes)
                .doFinally(end -> notes.leave(request, token, instance, GONE).subscribe());
    }

    private RepeatedWarning warning(LockRequest request, String event) {
        String message = "Election '" + request.name() + "': '" + instance + "' " + event;
        return new RepeatedWarning(LOG, message, () -> timer.now(TimeUnit.NANOSECONDS));
    }

    private Mono<Long> pause() {
        return Mono.delay(locks.options().maxBackOff(), timer);
    }

    /** The retry state of one subscription, which decides whether and when to campaign again (rule G9). */
    private final class Setbacks {
        private final LockRequest request;
        private final RepeatedWarning failures;
        private Duration afterRefusal = locks.options().maxBackOff();

        Setbacks(LockRequest request) {
            this.request = request;
            this.failures = warning(request, "cannot campaign and will retry with growing pauses");
        }

        Mono<?> beforeNextCampaign(Throwable end) {
            if (end instanceof LockBackendException || end instanceof FencingException) {
                boolean isTransient = (end instanceof LockBackendException ofLock && ofLock.isTransient())
                        || (end instanceof FencingGuardException ofGuard && ofGuard.isTransient());
                Duration delay = isTransient ? locks.options().maxBackOff() : nextAfterRefusal();
                failures.log(end);
                return Mono.delay(delay, timer);
            }
            failures.reset();
            afterRefusal = locks.options().maxBackOff();
            if (end instanceof LockTimeoutException) {
                return Mono.just(end);
            }
            return end instanceof LeaseLostException ? pause() : Mono.error(end);
        }

        /**
         * Returns a growing delay for permanent failures. They return at once instead of using up the wait time, and
         * too many rejected logins can lock an account.
         */
        private Duration nextAfterRefusal() {
            Duration delay = afterRefusal;
            Duration doubled = delay.multipliedBy(2);
            if (doubled.compareTo(request.leaseTime()) <= 0) {
                afterRefusal = doubled;
            }
            return delay;
        }
    }
}
