package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Runs the advances that commit by themselves at READ COMMITTED. At a stricter default level, they would fail because of
 * other locks' advances, and make the checks of those holders fail. The first advance sets its level and asks for the
 * default. If that is READ COMMITTED, later ones are sent unchanged. Thread-safe.
 */
final class AdvanceIsolation {
    /** The statements of a simple query share a transaction, with which this setting ends. */
    private static final String SET_LEVEL = "SET LOCAL transaction_isolation = 'read committed'; ";

    /** Keeps the session's access mode, so that a read-only session rejects the first advance like any later one. */
    private static final String BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED; ";

    private static final String SHOW_DEFAULT = "; SHOW default_transaction_isolation";

    private final PostgresDialect dialect;

    private enum Default {
        UNKNOWN,
        READ_COMMITTED,
        STRICTER
    }

    private volatile Default level = Default.UNKNOWN;

    AdvanceIsolation(PostgresDialect dialect) {
        this.dialect = dialect;
    }

    /** Sends an advance in auto-commit mode. */
    Mono<Reply> send(MonitoredSession<?> monitored, Sql advance) {
        if (level == Default.READ_COMMITTED) {
            return monitored.send(advance);
        }
        // pgjdbc splits a request, so SET LOCAL would log a warning. It knows that no other transaction is open.
        // On Vert.x, a COMMIT could commit one that an earlier borrower has left.
        Mono<Reply> reply = monitored.session().binding() == SqlSession.Binding.SCRIPT
                ? sendScript(monitored, BEGIN + advance.text() + "; COMMIT", advance)
                        .onErrorResume(
                                error -> !monitored.isUnusable(),
                                error -> dialect.rollBack(monitored).then(Mono.error(error)))
                : sendScript(monitored, SET_LEVEL + advance.text(), advance);
        return reply.map(this::takeDefault);
    }

    private static Mono<Reply> sendScript(MonitoredSession<?> monitored, String script, Sql advance) {
        return monitored.send(new Sql(script + SHOW_DEFAULT, advance.values(), false, true));
    }

    /** Makes all later advances set their level, because a pool's sessions can have different defaults. */
    void noteSerializationFailure() {
        level = Default.STRICTER;
    }

    /** Records the default from the last row, and returns the reply to the advance itself. */
    private Reply takeDefault(Reply reply) {
        int last = reply.rows().size() - 1;
        List<String> texts = reply.texts();
        if (Isolation.parse(texts.get(last)).compareTo(Isolation.READ_COMMITTED) > 0) {
            level = Default.STRICTER;
        } else if (level == Default.UNKNOWN) {
            level = Default.READ_COMMITTED;
        }
        return new Reply(reply.rows().subList(0, last), reply.count(), reply.notices());
    }
}
