package io.reactivelock.fencing.internal.session;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.shared.internal.FailureReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Loggers;

/**
 * Keeps a user's statements from outliving their transaction. Connection proxies register each request with
 * {@link #admit}. Before its commit or rollback, the transaction calls {@link #close}, which revokes the barrier so
 * that it rejects new requests, and waits for the running ones. A barrier never reopens, so it serves one callback, one
 * transaction or one statement. Thread-safe. (E22)
 *
 * <p>The user's callback, the <em>work</em>, can end while one of its statements is in flight, as after a timeout or in
 * a detached subscription. Without the barrier, that statement could arrive after the rollback. It would then commit
 * without a check, or join the transaction of the connection's next borrower.
 */
public final class RequestBarrier {
    private final String description;
    private final SqlSession<?> session;
    private final PendingCalls pendingCalls;
    private final boolean needsTransaction;
    private final Sinks.Empty<Void> revocation = Sinks.unsafe().empty();
    private final Sinks.Empty<Void> drained = Sinks.unsafe().empty();
    private final List<Request> running = new ArrayList<>(2);
    private volatile boolean isRevoked;
    private volatile boolean hasFailedRequest;
    private volatile boolean isBypassed;

    /** The work's attempt to end its transaction. It prevents the commit, even if the work has caught the error. */
    private volatile @Nullable FencingGuardException misuse;

    private volatile Function<Throwable, Mono<Throwable>> errorTranslator = Mono::just;
    private volatile Consumer<String> sqlListener = sql -> {};
    private volatile BooleanSupplier isCancelled = () -> false;
    private volatile Consumer<Boolean> outcomeListener = _ -> {};

    /**
     * Creates an open barrier.
     *
     * @param needsTransaction whether a request in auto-commit means that the work has ended its transaction
     */
    public RequestBarrier(
            String description, SqlSession<?> session, PendingCalls pendingCalls, boolean needsTransaction) {
        this.pendingCalls = pendingCalls;
        this.description = description;
        this.session = session;
        this.needsTransaction = needsTransaction;
    }

    /** A request that may still be on its way to the server. */
    public final class Request {
        private boolean hasEnded;
        private PendingCalls.@Nullable Call counted;
        private @Nullable Runnable whenAwaited;

        /** Counts this request as a pending call until its end. */
        public Request countedAs(PendingCalls.Call state) {
            synchronized (RequestBarrier.this) {
                counted = state;
                pendingCalls.begin(state);
            }
            return this;
        }

        /**
         * Runs an action once the barrier is revoked, if this request is still running then. If the barrier is already
         * revoked, the action runs at once. A second call replaces an action that is still waiting.
         */
        public void whenAwaited(Runnable action) {
            synchronized (RequestBarrier.this) {
                if (!isRevoked) {
                    whenAwaited = action;
                    return;
                }
            }
            action.run();
        }

        /** Records that the driver sends nothing more for this request. Further calls do nothing. */
        public void end() {
            boolean wasLast;
            synchronized (RequestBarrier.this) {
                wasLast = !hasEnded && running.remove(this) && running.isEmpty() && isRevoked;
                if (!hasEnded && counted != null) {
                    pendingCalls.end(counted);
                }
                hasEnded = true;
            }
            // The commit or the rollback continues on this thread, so the signal comes outside the monitor.
            if (wasLast) {
                drained.tryEmitEmpty();
            }
        }
    }

    /**
     * Admits a request, which the caller must {@linkplain Request#end end}.
     *
     * @param parent the request that this one is a part of, or null; while it runs, a revoked barrier admits its parts
     * @throws FencingGuardException if the work or its transaction has ended
     */
    public Request admit(@Nullable Request parent) {
        boolean isLate;
        synchronized (this) {
            isLate = isRevoked && (parent == null || parent.hasEnded);
            // after a COMMIT in the work's own SQL, the next statement would commit without a check
            if (!isLate
                    && (!running.isEmpty() || !needsTransaction || session.state() != SqlSession.State.AUTO_COMMIT)) {
                return start();
            }
        }
        throw isLate
                ? late()
                : recordMisuse("the work ended the transaction itself, so its later statements are refused"
                        + "; leave COMMIT and ROLLBACK to the guard");
    }

    /**
     * Admits a request that would also be harmless later. Returns null instead of throwing if the barrier is revoked.
     */
    public synchronized @Nullable Request admitIfOpen() {
        return isRevoked ? null : start();
    }

    private Request start() {
        Request request = new Request();
        running.add(request);
        return request;
    }

    /** Returns the pending calls of this barrier's connection. */
    public PendingCalls pendingCalls() {
        return pendingCalls;
    }

    /**
     * Returns the error for a method that begins or ends a transaction. Unless the barrier is revoked, it also records
     * that error as {@link #misuse()}, so that the commit fails even if the work ignores it.
     */
    public FencingGuardException reject(String method) {
        return isRevoked
                ? late()
                : recordMisuse(method + "() would have ended the transaction, which only the guard may do"
                        + "; complete the work to commit, or fail it to roll back");
    }

    /** Sets the listener of {@link #inspect}. */
    public void onSql(Consumer<String> listener) {
        sqlListener = listener;
    }

    /** Shows the work's SQL to the listener before it is sent. The listener may throw to reject it. */
    public void inspect(String sql) {
        sqlListener.accept(sql);
    }

    /** Records that the work has unwrapped a proxy, so that {@link #inspect} may not see all of its SQL. */
    void noteBypass() {
        isBypassed = true;
    }

    public boolean isBypassed() {
        return isBypassed;
    }

    /** Returns the error for SQL that would end the transaction, and records it as {@link #misuse()}. */
    public FencingGuardException rejectSql() {
        return recordMisuse("the statement would have ended the transaction, which only the guard may do"
                + "; complete the work to commit, or fail it to roll back");
    }

    /** Sets the test for cancelled work. Its next statement can race with the cancellation, which needs no warning. */
    public void cancelledIf(BooleanSupplier test) {
        isCancelled = test;
    }

    /** Sets who learns whether the guard's transaction has committed, even if its subscriber has cancelled. */
    public void onOutcome(Consumer<Boolean> listener) {
        outcomeListener = listener;
    }

    /** Reports the end of the guard's transaction. An unknown outcome counts as a failure. */
    public void reportOutcome(boolean isCommitted) {
        outcomeListener.accept(isCommitted);
    }

    /**
     * Returns the error for a request after the end of the work. Logs it unless the work was cancelled, because
     * detached code drops errors.
     */
    public FencingGuardException late() {
        String message =
                description + ": the work has ended, so its connection refuses statements; let the work's result"
                        + " wait for all of them, without a cache, a detached step or a fallback that outruns one";
        if (!isCancelled.getAsBoolean()) {
            Loggers.getLogger(RequestBarrier.class).warn("{}", message);
        }
        return new FencingGuardException(Kind.PERMANENT, message, null);
    }

    private FencingGuardException recordMisuse(String reason) {
        FencingGuardException error = FailureReason.TRANSACTION_ENDED_BY_WORK.attachTo(
                new FencingGuardException(Kind.PERMANENT, description + ": " + reason, null));
        misuse = error;
        return error;
    }

    /** Sets the translation of the errors of the work's requests. It may ask the server. */
    public void explainWith(Function<Throwable, Mono<Throwable>> translation) {
        errorTranslator = translation;
    }

    /** Records that a request has failed, and emits the translated error. */
    public Mono<Throwable> failed(Throwable error) {
        hasFailedRequest = true;
        return errorTranslator.apply(error);
    }

    /** Records that a request has failed, without translating its error. */
    public void noteFailedRequest() {
        hasFailedRequest = true;
    }

    public boolean hasFailedRequest() {
        return hasFailedRequest;
    }

    /** Returns whether no request is running. */
    public synchronized boolean isIdle() {
        return running.isEmpty();
    }

    public boolean isRevoked() {
        return isRevoked;
    }

    /** Runs an action at the end of the work, to stop a request that would go on sending by itself. */
    public void whenRevoked(Runnable stop) {
        revocation.asMono().subscribe(null, null, stop);
    }

    /**
     * Like {@link #close}, but revokes without a subscription. Returns {@code Mono.empty()} if no request is running.
     */
    public Mono<Void> closeNow() {
        boolean isDrained;
        List<Runnable> callbacks;
        synchronized (this) {
            isDrained = running.isEmpty();
            callbacks = isDrained || isRevoked
                    ? List.of()
                    : running.stream()
                            .flatMap(request -> Stream.ofNullable(request.whenAwaited))
                            .toList();
            isRevoked = true;
        }
        revocation.tryEmitEmpty();
        callbacks.forEach(Runnable::run);
        return isDrained ? Mono.empty() : drained.asMono();
    }

    /** Revokes the barrier, and completes after its last request. The wait has no time limit of its own. */
    public Mono<Void> close() {
        return Mono.defer(this::closeNow);
    }

    /** Returns the reason for which the transaction must not commit, if the work has given one. */
    public @Nullable FencingGuardException misuse() {
        return misuse;
    }
}
