package io.reactivelock.command;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.command.process.Inbox;
import io.reactivelock.command.store.FirstReplyWait;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.command.terminal.TimeText;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.locking.GrantRetry;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.shared.internal.Standby;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The steps of {@code rlock run}: acquire, advance the fence, run the program, release. A leader repeats them. */
final class Job {
    private static final Duration RELEASE_TIME = Duration.ofSeconds(5);
    private static final Duration CAMPAIGN_PAUSE = Duration.ofSeconds(1);

    private final RunOptions options;
    private final LockClient locks;
    private final @Nullable FencingGuard guard;
    private final Inbox inbox;
    private final Terminal terminal;
    private final LockReporter reporter;
    private final Stores stores;
    private final String lock;

    Job(
            RunOptions options,
            LockClient locks,
            @Nullable FencingGuard guard,
            LockReporter reporter,
            Inbox inbox,
            Terminal terminal,
            Stores stores) {
        this.options = options;
        this.locks = locks;
        this.guard = guard;
        this.inbox = inbox;
        this.terminal = terminal;
        this.reporter = reporter;
        this.stores = stores;
        lock = "lock '" + options.request().name() + "'";
    }

    /** Returns the exit code of the command. */
    int run() {
        if (options.leader()) {
            return lead();
        }
        // A waiting acquire would retry an unreachable store without a word, and connecting would use up a short wait.
        inbox.await(FirstReplyWait.FOR_STORE.await(locks.connect()));
        Optional<Lease> lease = acquireFenced();
        if (lease.isEmpty()) {
            // With -E 0, a held lock is the normal case, and cron would mail each message.
            if (options.busyCode() != ExitCode.OK) {
                terminal.say(lock + " is held by another holder");
            }
            return options.busyCode();
        }
        return exitCode(runUnder(lease.get()));
    }

    /** No failure of the store ends a campaign. (G9) */
    private int lead() {
        String lastFailure = "";
        while (true) {
            try {
                inbox.await(FirstReplyWait.FOR_STORE.await(locks.connect()));
                SupervisedRun.Outcome outcome = runUnder(acquireFenced().orElseThrow());
                if (outcome.loss() == null || outcome.askedToEnd() || outcome.timedOut()) {
                    return exitCode(outcome);
                }
                lastFailure = "";
            } catch (LockBackendException | FencingGuardException | StaleTokenException e) {
                String failure = stores.describe(e);
                if (!failure.equals(lastFailure)) {
                    terminal.say(failure + "; trying again");
                }
                lastFailure = failure;
            }
            inbox.await(Mono.delay(CAMPAIGN_PAUSE));
        }
    }

    /** Repeats the acquire above the fence if the store is behind it. (D4) */
    private Optional<Lease> acquireFenced() {
        return guard == null
                ? acquire(options.request(), options.tryOnce())
                : acquireFenced(guard, GrantRetry.first(options.request(), guard.options()));
    }

    private Optional<Lease> acquireFenced(FencingGuard fence, GrantRetry grant) {
        Optional<Lease> granted = acquire(grant.request(), options.tryOnce());
        if (granted.isEmpty()) {
            return granted;
        }
        Lease lease = granted.get();
        try {
            inbox.await(FirstReplyWait.FOR_GUARD.await(fence.advance(lease.name(), lease.token())));
            return granted;
        } catch (RuntimeException e) {
            Throwable failure = GrantRetry.advanceFailed(lease, e);
            release(lease);
            return grant.failed(failure, next -> acquireFenced(fence, next), last -> {
                throw e;
            });
        }
    }

    private Optional<Lease> acquire(LockRequest request, boolean tryOnce) {
        if (!options.verbose()) {
            return awaitGrant(request, tryOnce);
        }
        long start = System.nanoTime();
        inbox.await(holders()).ifPresent(terminal::say);
        Optional<Lease> lease = awaitGrant(request, tryOnce);
        String waited = TimeText.of(Duration.ofNanos(System.nanoTime() - start));
        lease.ifPresent(
                got -> terminal.say("got " + lock + " with token " + got.token().value() + " after " + waited));
        return lease;
    }

    /** Returns a line that names the holders, or empty if the lock is free. */
    private Mono<String> holders() {
        LockOperations operations = LockOperations.create(stores.backend());
        return FoundLock.named(operations, options.request().name())
                .filter(found ->
                        found.isPermits() == options.request().permits().isPresent())
                .flatMapIterable(found -> found.lock().holds())
                .take(ListedLock.SHOWN_WAITERS)
                .concatMap(hold -> hold.isRevoked()
                        ? Mono.just("a revoked holder")
                        : operations
                                .client(hold.holder())
                                .singleOptional()
                                .map(client -> LockText.nameOf(hold.holder(), client)))
                .reduce((some, next) -> some + ", " + next)
                .map(names -> lock + " is held by " + names)
                .onErrorResume(e -> Mono.just("the holder of " + lock + " is unknown: " + stores.describe(e)));
    }

    private Optional<Lease> awaitGrant(LockRequest request, boolean tryOnce) {
        if (tryOnce) {
            return inbox.await(locks.tryAcquire(request));
        }
        Mono<Lease> attempt = locks.acquire(request)
                .contextWrite(Standby.on(request.name())) // the command reports a timeout itself
                .onErrorComplete(LockTimeoutException.class);
        return inbox.await(options.waitsForever() ? attempt.repeat().next() : attempt);
    }

    private SupervisedRun.Outcome runUnder(Lease lease) {
        SupervisedRun.Outcome outcome = new SupervisedRun(options, lease, inbox, terminal).run();
        if (release(lease)) {
            options.request().holdAtLeast().ifPresent(kept -> reportFinished(lease, kept));
        } else if (outcome.loss() == null) {
            String loss = "it was gone when the program exited with " + outcome.code();
            outcome = new SupervisedRun.Outcome(outcome.code(), loss, outcome.timedOut(), outcome.askedToEnd());
        }
        if (outcome.loss() != null) {
            terminal.say(lock + " was lost: " + outcome.loss());
        }
        return outcome;
    }

    /** Lets an operator free a kept lock at once. Without this note, a revocation only waits longer. */
    private void reportFinished(Lease lease, Duration kept) {
        reporter.finished(lease, kept)
                .timeout(RELEASE_TIME)
                .doOnError(e -> terminal.say(lock + ": the program's end was not noted: " + stores.describe(e)))
                .onErrorComplete()
                .block();
    }

    /** Returns false if the lease was lost. An unconfirmed release is no loss: the lease outlasted the program. */
    private boolean release(Lease lease) {
        Mono<Boolean> unconfirmed = Mono.fromSupplier(() -> {
            terminal.say(lock + ": the store did not confirm the release; the lock ends with its lease");
            return true;
        });
        return lease.release()
                .timeout(RELEASE_TIME, unconfirmed)
                .onErrorResume(LockBackendException.class, e -> unconfirmed)
                .blockOptional()
                .orElseThrow();
    }

    private static int exitCode(SupervisedRun.Outcome outcome) {
        if (outcome.loss() != null) {
            return ExitCode.LOST;
        }
        return outcome.timedOut() ? ExitCode.TIMED_OUT : outcome.code();
    }
}
