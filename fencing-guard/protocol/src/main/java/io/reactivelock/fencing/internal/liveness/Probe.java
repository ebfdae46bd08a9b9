package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.Borrowed;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * A second connection over which a {@link SessionInspector} queries the state of a silent one.
 * {@link SessionActivityProbe} opens it for one round of queries, which run one at a time. It is evicted after an
 * unexpected error.
 */
public final class Probe extends Borrowed {

    private final SqlSession<?> session;
    private final ReplyTimeouts timeouts;
    private final ToIntFunction<Throwable> errorCode;

    Probe(SqlSession<?> session, ReplyTimeouts timeouts, ToIntFunction<Throwable> errorCode) {
        this.session = session;
        this.timeouts = timeouts;
        this.errorCode = errorCode;
    }

    public PhysicalConnection connection() {
        return session;
    }

    public Mono<Reply> send(String sql) {
        return timeouts.limit(session.send(Sql.of(sql))).doOnError(e -> markUnusable());
    }

    /**
     * Sends a statement that is expected to fail. Emits the vendor error code, or nothing if it succeeds. Any other
     * failure, such as a timeout, is also emitted as the code that {@link ProbeSource#number} gives it.
     *
     * @param keepsSession tells whether the session goes on after an error
     */
    public Mono<Integer> errorOf(String sql, Predicate<Throwable> keepsSession) {
        return timeouts.limit(session.send(Sql.of(sql)))
                .then(Mono.<Integer>empty())
                .doOnError(keepsSession.negate(), e -> markUnusable())
                .onErrorResume(e -> Mono.just(errorCode.applyAsInt(e)));
    }

    @Override
    protected void release(Context context, Runnable then) {
        if (isUnusable()) {
            session.cut();
        }
        session.close(isUnusable(), context, then);
    }
}
