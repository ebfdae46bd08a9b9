package io.reactivelock.fencing.internal;

import io.reactivelock.sql.internal.Borrowed;
import io.reactivelock.sql.internal.ReplyTimeouts;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** A connection over which the watch asks about another one. It is closed after any error. */
public final class Probe extends Borrowed {

    private final SqlSession<?> session;
    private final ReplyTimeouts timeouts;

    Probe(SqlSession<?> session, ReplyTimeouts timeouts) {
        this.session = session;
        this.timeouts = timeouts;
    }

    public Line line() {
        return session;
    }

    public Mono<Reply> send(String sql) {
        return timeouts.limit(session.send(Sql.of(sql))).doOnError(e -> markUnusable());
    }

    @Override
    protected void giveBack(Context context, Runnable then) {
        if (isUnusable()) {
            session.cut();
        }
        session.close(isUnusable(), context, then);
    }
}
