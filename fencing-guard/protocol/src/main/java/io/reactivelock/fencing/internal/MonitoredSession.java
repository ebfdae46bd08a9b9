package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.sql.internal.Borrowed;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.io.EOFException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.Context;

/**
 * The protocol's side of a session. It limits the wait for each reply, and notices the errors that end a connection.
 *
 * @param <C> the driver's type of a connection
 */
public final class MonitoredSession<C> extends Borrowed {
    private final SqlSession<C> session;
    private final Dialect dialect;
    private final ReplyTimeouts timeouts;
    final PendingCalls pendingCalls;
    private volatile @Nullable String schema;
    private volatile boolean lacksGuard;
    private volatile @Nullable String pinnedSession;
    private volatile boolean isRetryable = true;

    /** Whether the connection or a reply was lost. */
    private volatile boolean isLost;

    /** Whether a reply has timed out. The server may then still be running the statement. */
    private volatile boolean hasTimedOut;

    private volatile boolean isCommitting;

    MonitoredSession(SqlSession<C> session, Dialect dialect, ReplyTimeouts timeouts, PendingCalls pendingCalls) {
        this.pendingCalls = pendingCalls;
        this.session = session;
        this.dialect = dialect;
        this.timeouts = timeouts;
    }

    /**
     * Subscribes to both requests before the first reply, so that they can share a round trip. Errors travel as values,
     * because the first one would otherwise cancel the other request and leave its reply unread. If both fail, the
     * error of the first request is reported.
     */
    public static <T> Mono<T> pipeline(Mono<?> first, Mono<T> second) {
        return Mono.zip(first.materialize(), second.materialize(), (before, reply) -> {
                    Throwable error = before.getThrowable();
                    return error == null ? reply : Signal.<T>error(error);
                })
                .dematerialize();
    }

    public SqlSession<C> session() {
        return session;
    }

    /** No rollback may follow a cut. Vert.x 4 would never answer one that it gets while the connection closes. */
    @Override
    public boolean isUnusable() {
        return super.isUnusable() || pendingCalls.isGivenUp();
    }

    public Mono<Reply> send(Sql statement) {
        return timeouts.limitOnly(request(statement)).onErrorMap(this::recordError);
    }

    /** Sends without a reply timeout, for a statement that can queue behind an application's, or run its triggers. */
    public Mono<Reply> sendWithoutTimeout(String sql) {
        return sendWithoutTimeout(Sql.of(sql));
    }

    public Mono<Reply> sendWithoutTimeout(Sql statement) {
        return request(statement).onErrorMap(this::recordError);
    }

    private Mono<Reply> request(Sql statement) {
        Mono<Reply> request = Mono.defer(() -> {
            String known = schema;
            Sql qualified = known == null ? statement : statement.withText(dialect.qualified(statement.text(), known));
            return session.send(dialect.forDriver(qualified));
        });
        return pendingCalls.during(request).doOnNext(dialect::onReply);
    }

    /** Sets the schema of the guard's names. Without one, the session looks for them as for any other name. */
    void qualifyWith(@Nullable String value) {
        schema = value;
    }

    /** Tells whether the session has looked for one of the guard's names by itself, and has not found it. */
    boolean lacksGuard() {
        return lacksGuard;
    }

    /** Tells whether no work or statement of a user has run. */
    boolean isRetryable() {
        return isRetryable;
    }

    public Mono<Reply> send(FenceCall call) {
        return send(Sql.of(call));
    }

    public Mono<Reply> send(String sql) {
        return send(Sql.of(sql));
    }

    public Mono<Reply> sendAll(List<String> statements) {
        return limit(pendingCalls.during(session.sendAll(statements)));
    }

    /** Sends a call that replies with one row. A reply without its row confirms nothing, so it counts as lost. */
    public Mono<Reply> row(FenceCall call) {
        return row(Sql.of(call));
    }

    public Mono<Reply> row(Sql statement) {
        return withRow(send(statement));
    }

    public Mono<Reply> withRow(Mono<Reply> request) {
        return request.flatMap(reply -> reply.rows().size() == 1
                ? Mono.just(reply)
                : Mono.error(recordError(new EOFException("the reply has no row"))));
    }

    /** Limits the wait for a reply. */
    public <T> Mono<T> limit(Mono<T> request) {
        return timeouts.limit(request).onErrorMap(this::recordError);
    }

    /** Records what an error says about the connection, before a caller translates or drops that error. */
    private Throwable recordError(Throwable error) {
        if (dialect.endsConnection(error)) {
            markUnusable();
            hasTimedOut |= error instanceof TimeoutException;
            isLost |= dialect.isLost(error);
        }
        lacksGuard |= schema == null && dialect.lacksGuard(error);
        return dialect.isForeignTransaction(error) ? foreignTransaction() : error;
    }

    /** Notes that a user's work or statement follows, which must not run twice. */
    void forbidRetry() {
        isRetryable = false;
    }

    /**
     * Tells whether the call has met a dead connection, and can start again on another. After a timeout or a long
     * silence it does not, because each repeat could make the caller wait as long again. (A13)
     */
    boolean shouldRetry() {
        return isRetryable && isLost && !hasTimedOut && !pendingCalls.isGivenUp() && !isCancelled();
    }

    /** Notes that the commit is on its way, so that a dialect can keep interrupts away from it. */
    void committing() {
        isCommitting = true;
    }

    public boolean isCommitting() {
        return isCommitting;
    }

    /** Notes the server's name for the session that has the open transaction. A proxy keeps it for this client. */
    public void pin(String name) {
        pinnedSession = name;
    }

    public Optional<String> pinnedSession() {
        return Optional.ofNullable(pinnedSession);
    }

    /** Asks the server to stop the running statement. */
    Mono<Void> interrupt(boolean isLast) {
        return Mono.defer(() -> dialect.interrupt(this, isLast))
                .timeout(isLast ? ConnectionTemplate.INTERRUPT_TIMEOUT : timeouts.length());
    }

    public ConnectionTemplate<MonitoredSession<C>> secondConnection() {
        return template(session.openSecondSession(), dialect, new ReplyTimeouts(ConnectionTemplate.INTERRUPT_TIMEOUT));
    }

    /** Returns a template for auxiliary connections, which have reply timeouts but no dead-connection detection. */
    static <C> ConnectionTemplate<MonitoredSession<C>> template(
            Mono<SqlSession<C>> connect, Dialect dialect, ReplyTimeouts timeouts) {
        return new ConnectionTemplate<>(
                connect.map(opened -> new MonitoredSession<>(opened, dialect, timeouts, PendingCalls.unmonitored())),
                timeouts);
    }

    @Override
    protected void release(Context context, Runnable then) {
        if (hasTimedOut) {
            // A statement that waits for a lock can outlive its connection, so it is stopped first. (G12)
            ConnectionTemplate.startInterrupt(interrupt(true))
                    .subscribe(null, null, () -> session.close(true, context, then));
        } else {
            session.close(isUnusable(), context, then);
        }
    }
}
