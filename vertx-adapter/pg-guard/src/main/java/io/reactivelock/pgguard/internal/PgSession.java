package io.reactivelock.pgguard.internal;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.vertx.pgclient.PgConnection;
import io.vertx.pgclient.PgException;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** A borrowed connection of the PostgreSQL client, which adds notices, a cancel request and the transaction's state. */
final class PgSession extends ClientSession {
    /** A call needs only the last notices before its reply, and the work's own can be endless. */
    private static final int KEPT = 100;

    private static final String ALREADY_OPEN = "25001";

    private final Queue<Reply.Notice> notices = new ArrayDeque<>(0);
    private final @Nullable ReadyForQuery status;
    private volatile boolean wasInterrupted;

    PgSession(ClientPool pool, SqlConnection connection) {
        super(pool, connection);
        this.status =
                ClientInternals.pipeline(identity()).map(ReadyForQuery::of).orElse(null);
        if (connection instanceof PgConnection pg) {
            pg.noticeHandler(
                    notice -> add(new Reply.Notice(notice.getCode(), notice.getRoutine(), notice.getMessage())));
        }
    }

    private synchronized void add(Reply.Notice notice) {
        if (notices.size() == KEPT) {
            notices.remove();
        }
        notices.add(notice);
    }

    @Override
    synchronized List<Reply.Notice> takeNotices() {
        List<Reply.Notice> taken = notices.isEmpty() ? List.of() : List.copyOf(notices);
        notices.clear();
        return taken;
    }

    /**
     * Reports the warning of a BEGIN in place of a later statement's error, which has then occurred in an earlier
     * borrower's transaction. The client's exceptions take no suppressed ones. (E5)
     */
    @Override
    Throwable errorOf(Sql request, Throwable error) {
        if (error instanceof PgException && request.text().startsWith("BEGIN")) {
            for (Reply.Notice notice : takeNotices()) {
                if (ALREADY_OPEN.equals(notice.state())) {
                    return new PgException(notice.message(), "WARNING", ALREADY_OPEN, error.getMessage());
                }
            }
        }
        return error;
    }

    /** Without its cache, the client waits for the description of each prepared statement before it sends the values. */
    @Override
    public Binding binding() {
        return ClientInternals.options(identity())
                        .filter(SqlConnectOptions::getCachePreparedStatements)
                        .isPresent()
                ? Binding.STATEMENT
                : Binding.NONE;
    }

    @Override
    public State state() {
        return status == null ? State.UNKNOWN : status.state();
    }

    @Override
    public long handshakeSessionId() {
        return connection() instanceof PgConnection pg ? pg.processId() : -1;
    }

    @Override
    public Mono<Void> interrupt() {
        wasInterrupted = true;
        return connection() instanceof PgConnection pg
                ? Futures.toMono(pg.cancelRequest())
                : Mono.fromRunnable(() -> ClientInternals.INTERRUPT.warnOnce(connection()));
    }

    /** The client does not wait until the server has read a cancel request, which could hit the next borrower. */
    @Override
    public void close(boolean isUnusable, Context context, Runnable then) {
        super.close(isUnusable || wasInterrupted, context, then);
    }
}
