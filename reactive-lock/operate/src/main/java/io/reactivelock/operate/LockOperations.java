package io.reactivelock.operate;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * An operator's view of one lock store: the holders and waiters of all clients, and the revocation of a lock. It takes
 * no lock, and never closes the backend. Immutable and thread-safe.
 *
 * <p>Each subscription is a separate call, and cancelling only stops the wait. Invalid arguments throw at call time. A
 * failure of the store, or a missing reply, signals {@link LockBackendException}. Results arrive on the driver's
 * threads, which must not block.
 */
@CheckReturnValue
public final class LockOperations {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private final LockBackend backend;
    private final LockDirectory directory;
    private final ReplyTimer timer;
    private final NoteBoard notes;
    private final @Nullable FencingGuard guard;

    /** The backend with the notes. Permits use the notes of their locks' backend. */
    private final LockBackend owner;

    private LockOperations(LockBackend backend, LockBackend owner, ReplyTimer timer, @Nullable FencingGuard guard) {
        this.backend = backend;
        this.owner = owner;
        this.timer = timer;
        this.guard = guard;
        directory = backend.directory().orElseThrow();
        notes = new NoteBoard(owner, timer);
    }

    /**
     * Creates the view of a store, without a guard.
     *
     * @param backend the backend of the locks; a {@code LockClient} can use it at the same time
     * @return the view
     * @throws IllegalArgumentException if the backend has no {@link LockBackend#directory() directory}
     */
    public static LockOperations create(LockBackend backend) {
        if (backend.directory().isEmpty()) {
            throw new IllegalArgumentException("the backend must have a directory of its locks, but "
                    + backend.getClass().getName() + " has none");
        }
        return new LockOperations(backend, backend, new ReplyTimer(Schedulers.parallel(), DEFAULT_TIMEOUT), null);
    }

    /**
     * Returns this view with a guard. A revocation then fences the holder off before it frees the lock.
     *
     * @param guard the guard through which the holders write
     * @return the new view
     */
    public LockOperations guard(FencingGuard guard) {
        return new LockOperations(backend, owner, timer, Objects.requireNonNull(guard, "guard"));
    }

    /**
     * Returns this view with another clock and timer.
     *
     * @param scheduler the scheduler for timeouts and waits; by default {@link Schedulers#parallel()}
     * @return the new view
     */
    public LockOperations scheduler(Scheduler scheduler) {
        Objects.requireNonNull(scheduler, "scheduler");
        return new LockOperations(backend, owner, new ReplyTimer(scheduler, timer.timeout()), guard);
    }

    /** {@return the scheduler for timeouts and waits} */
    public Scheduler scheduler() {
        return timer.scheduler();
    }

    /**
     * Returns this view with another timeout for each request.
     *
     * @param timeout from 1 ms to 1 day; by default 10 s. A request to the guard also gets the guard's lock timeout
     * @return the new view
     */
    public LockOperations timeout(Duration timeout) {
        Checks.inRange("the timeout", timeout, Duration.ofMillis(1), Duration.ofDays(1));
        return new LockOperations(backend, owner, new ReplyTimer(scheduler(), timeout), guard);
    }

    /**
     * {@return the view of the store's permits, or empty if it has none} It fences off only a holder of all permits,
     * such as a writer, because a fence would also reject the other holders of a name.
     */
    public Optional<LockOperations> permits() {
        return backend.permits()
                .filter(permits -> permits.directory().isPresent())
                .map(permits -> new LockOperations(permits, owner, timer, guard));
    }

    /** {@return whether this view has a guard} */
    public boolean hasGuard() {
        return guard != null;
    }

    /** {@return whether the store can list its locks; otherwise it can only look up names} */
    public boolean canList() {
        return directory.listing().isPresent();
    }

    /** {@return whether the store keeps descriptions of clients and recent events} */
    public boolean hasNotes() {
        return owner.notes().isPresent();
    }

    /**
     * Reads the holders and waiters of one lock.
     *
     * @param name the lock name
     * @return the lock, or empty if it is neither held nor awaited
     */
    public Mono<ListedLock> inspect(String name) {
        return timer.limited(name, directory.inspect(LockRequest.of(name).name()));
    }

    /**
     * Reads one short step of a pass over the locks. Use it to pace a pass; {@link #list} makes all steps.
     *
     * @param prefix the start of the lock names, as plain text; empty for all locks
     * @param cursor null for the first step, then the previous step's {@link ListedPage#next()}
     * @return the step; never empty. Fails permanently if the store {@link #canList() cannot list}
     */
    public Mono<ListedPage> listStep(String prefix, @Nullable String cursor) {
        String start = prefix.isEmpty() ? prefix : LockRequest.of(prefix).name();
        return directory
                .listing()
                .map(listing -> timer.limited("", listing.list(start, cursor)))
                .orElseGet(() -> Mono.error(() -> new LockBackendException(
                        "",
                        LockBackendException.Kind.PERMANENT,
                        "this store cannot list its locks; look a lock up by its full name",
                        null)));
    }

    /**
     * Lists the held or awaited locks, in any order. The steps follow the demand, and cancelling ends the pass. A lock
     * can appear twice, and a lock that changes meanwhile can be missing.
     *
     * @param prefix the start of the lock names, as plain text; empty for all locks
     * @return the locks. Fails permanently if the store {@link #canList() cannot list}
     */
    public Flux<ListedLock> list(String prefix) {
        return listStep(prefix, null)
                .expand(step -> step.next() == null ? Mono.empty() : listStep(prefix, step.next()))
                .concatMapIterable(ListedPage::locks, 1);
    }

    /**
     * Reads the fence of a resource. Fails with {@link FencingGuardException} if the guard's storage fails.
     *
     * @param resource the protected resource, usually the lock name
     * @return the highest accepted token, or empty if the resource has no fence or this view has no guard
     */
    public Mono<FencingToken> fence(String resource) {
        return guard == null ? Mono.empty() : timer.limited(guard, resource, guard.highestToken(resource));
    }

    /**
     * Looks up the description that a {@link LockReporter} stored for a holder's client.
     *
     * @param holder a holder or a waiter
     * @return the description, or empty if the client has stored none
     */
    public Mono<ClientInfo> client(Holder holder) {
        return notes.client(holder.client());
    }

    /**
     * Asks whether a holder has {@link LockReporter#finished reported} the end of its work.
     *
     * @param hold a grant, also after its take-over
     * @return whether its revocation needs no wait; false if the report cannot be read, which is logged
     */
    public Mono<Boolean> hasFinished(ListedHold hold) {
        return notes.hasFinished(hold);
    }

    /**
     * Asks whether a lock is held by the leader of an election, so that its waiters are followers.
     *
     * @param lock a listed lock
     * @return whether the holder has stored a leader's note; false on a store without notes
     */
    public Mono<Boolean> isElection(ListedLock lock) {
        return notes.isElection(lock);
    }

    /**
     * Reads recent revocations and rejected writes. The store keeps at most 16 of each, for a day, and a later event
     * can replace an earlier one at any time. This is no audit trail.
     *
     * @return the events, latest first; an empty list if the store {@link #hasNotes() has no notes}
     */
    public Mono<List<LockEvent>> events() {
        return notes.events();
    }

    /**
     * Revokes one grant: fences its holder off, takes the lock over, releases it, and reads the lock again. A grant
     * that has ended meanwhile is left alone, and so is its successor.
     *
     * <p>A fence stops only guarded writes, and the holder runs on until it notices the loss. The revocation therefore
     * waits until the lease would have ended before it releases the lock, unless it is {@link
     * Revocation#withoutWaiting() told not to}. It never waits for a holder that {@link #hasFinished has finished}.
     *
     * <p>A request without a reply is repeated twice. A failure of the guard signals {@link FencingGuardException}, and
     * nothing is freed. After an error, a cancel or a crash, the lock is never free early, and the same revocation
     * finishes the work. The revocation is logged as a warning. It does not keep the client from acquiring again.
     *
     * @param revocation the grant and the reason
     * @return the steps as they happen; the last one is {@link RevokeStep.Kind#CHECKED}
     */
    public Flux<RevokeStep> revoke(Revocation revocation) {
        return new Revoker(this, notes, Objects.requireNonNull(revocation, "revocation")).run();
    }

    /** Returns whether the resource has a fence, which then rejects the token. */
    Mono<Boolean> fenceOff(String resource, long token) {
        return guard == null
                ? Mono.just(false)
                : timer.limited(guard, resource, guard.fenceOff(resource, token))
                        .single();
    }

    Mono<Boolean> takeOver(String name, ListedHold hold) {
        return timer.limited(name, directory.revoke(name, hold)).single();
    }

    Mono<Void> release(String name, ListedHold hold) {
        return timer.limited(name, directory.release(name, hold));
    }
}
