package io.reactivelock.operate;

import io.reactivelock.LockBackendException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.operate.RevokeStep.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * The protocol of one revocation: fence, take over, release, check. Each step is idempotent, and each leaves a safe
 * state, so the operator can die anywhere. (O5)
 *
 * <ul>
 * <li>After the fence, the holder's writes fail, and it still has the lock.
 * <li>After the take-over, the lock ends with the holder's lease, as if the holder had died.
 * <li>The release waits for the end of the lease, because a fence stops only guarded writes. It comes earlier if the
 *     holder has finished, or if the operator insists. (O6)
 * </ul>
 */
final class Revoker {
    private static final Logger LOG = Loggers.getLogger(LockOperations.class);
    private static final int REPEATS = 2;

    /** The operator's clock may run faster than the holder's, by as much as the default drift margin. (B16) */
    private static final int DRIFT_DIVISOR = 50;

    private final LockOperations store;
    private final NoteBoard notes;
    private final Revocation revocation;
    private final String name;

    Revoker(LockOperations store, NoteBoard notes, Revocation revocation) {
        this.store = store;
        this.notes = notes;
        this.revocation = revocation;
        name = revocation.name();
    }

    Flux<RevokeStep> run() {
        // The store must confirm the token: a mistyped one could raise the fence above all future holders.
        return repeated(store.inspect(name))
                .flatMapMany(lock -> targetIn(lock).flatMapMany(hold -> revoke(hold, lock.isShared())))
                .switchIfEmpty(Mono.fromSupplier(this::ended))
                .concatWith(check())
                .onErrorStop(); // G11
    }

    private Flux<RevokeStep> revoke(ListedHold hold, boolean isShared) {
        // Logged first, because the fence alone can abort the holder's work.
        LOG.warn(
                "lock '{}': {} revokes token {} of holder {}: {}",
                name,
                revocation.operator(),
                revocation.token(),
                revocation.holder(),
                revocation.reason());
        Flux<RevokeStep> fences =
                Flux.fromIterable(revocation.resources()).concatMap(resource -> fenceOff(resource, isShared), 0);
        return fences.concatWith(repeated(store.takeOver(name, hold))
                .flatMapMany(taken -> taken ? free(hold) : report().thenReturn(ended())));
    }

    private Mono<RevokeStep> fenceOff(String resource, boolean isShared) {
        String quoted = "'" + FencingGuardException.excerpt(resource) + "'";
        if (isShared) {
            return Mono.just(unfenced("A fence of " + quoted + " would also reject the other holders"));
        }
        String missing = store.hasGuard() ? quoted + " has no fence" : "No guard protects " + quoted;
        return repeated(store.fenceOff(resource, revocation.token()))
                .map(fenced -> fenced
                        ? new RevokeStep(
                                Kind.FENCED,
                                "The fence of " + quoted + " rejects all tokens up to " + revocation.token() + ".")
                        : unfenced(missing));
    }

    private static RevokeStep unfenced(String reason) {
        return new RevokeStep(Kind.UNFENCED, reason + ", so the holder can write until it notices.");
    }

    private Flux<RevokeStep> free(ListedHold hold) {
        return Flux.concat(
                Mono.just(new RevokeStep(Kind.TAKEN_OVER, "The holder has lost the lock.")),
                report(),
                revocation.waits()
                        ? notes.hasFinished(hold).flatMapMany(finished -> finished ? Flux.empty() : endOfLease())
                        : Mono.empty(),
                repeated(store.release(name, hold)).thenReturn(new RevokeStep(Kind.RELEASED, "The lock is released.")));
    }

    /** The event only informs other operators, so its failure must not leave the lock taken. */
    private Mono<RevokeStep> report() {
        return notes.revoked(revocation)
                .doOnError(failure -> LOG.warn("lock '" + name + "': the revocation was not noted", failure))
                .onErrorComplete()
                .then(Mono.empty());
    }

    /** Reads the remaining time again, because the holder may have renewed just before the take-over. */
    private Flux<RevokeStep> endOfLease() {
        Mono<ListedHold> current = repeated(store.inspect(name)).flatMap(this::targetIn);
        return current.map(ListedHold::remaining).flatMapMany(remaining -> {
            Duration wait = remaining.plus(remaining.dividedBy(DRIFT_DIVISOR)).plusMillis(5);
            String message = "Waiting " + wait.plusMillis(999).toSeconds() + " s, until the lease would have ended.";
            return Mono.just(new RevokeStep(Kind.WAITING, message))
                    .concatWith(Mono.delay(wait, store.scheduler()).then(Mono.empty()));
        });
    }

    private Mono<RevokeStep> check() {
        return repeated(store.inspect(name))
                .map(this::describe)
                .defaultIfEmpty("The lock is free.")
                .map(state -> new RevokeStep(Kind.CHECKED, state));
    }

    private String describe(ListedLock lock) {
        if (lock.holds().stream().anyMatch(hold -> isTarget(hold) && !hold.isRevoked())) {
            throw new LockBackendException(
                    name,
                    LockBackendException.Kind.TRANSIENT,
                    "the holder has its grant again, after a failover; revoke again",
                    null);
        }
        if (lock.holds().isEmpty()) {
            return "The lock is free, and its queue has " + lock.waiting() + " entries.";
        }
        return lock.holds().stream()
                .limit(ListedLock.SHOWN_WAITERS)
                .map(hold -> hold.holder() + " with token " + hold.token())
                .collect(Collectors.joining(", ", "The lock is held by ", "."));
    }

    private RevokeStep ended() {
        return new RevokeStep(
                Kind.ENDED, "Holder " + revocation.holder() + " no longer has token " + revocation.token() + ".");
    }

    /** Returns the grant to revoke, also if an earlier run has taken it over. */
    private Mono<ListedHold> targetIn(ListedLock lock) {
        return Mono.justOrEmpty(lock.holds().stream().filter(this::isTarget).findFirst());
    }

    private boolean isTarget(ListedHold hold) {
        ListedHold seen = new ListedHold(revocation.holder(), 1, revocation.token(), Duration.ZERO, null);
        return hold.token() == seen.token() && hold.standIn().equals(seen.standIn());
    }

    private static <T> Mono<T> repeated(Mono<T> request) {
        return request.retryWhen(
                Retry.max(REPEATS).filter(Revoker::isUnknown).onRetryExhaustedThrow((retry, last) -> last.failure()));
    }

    private static boolean isUnknown(Throwable failure) {
        return (failure instanceof LockBackendException store && store.isOutcomeUnknown())
                || (failure instanceof FencingGuardException guard && guard.isOutcomeUnknown());
    }
}
