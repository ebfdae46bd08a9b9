package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import reactor.core.publisher.Mono;

/**
 * The server's count of the statements with which a session has begun and ended transactions. While the guard keeps
 * auto-commit off, each statement opens a transaction. The server does not show whether the application has begun that
 * transaction itself, but the growth of these counts during a call does.
 *
 * @param begins the statements BEGIN and START TRANSACTION
 * @param commits the statements COMMIT
 * @param rollbacks the statements ROLLBACK
 */
record MySqlBoundaries(long begins, long commits, long rollbacks) {
    /** The statements with which {@code fencing_guard_after_statement} compares the fences and leaves. */
    static final MySqlBoundaries OF_LEAVING = new MySqlBoundaries(1, 0, 1);

    private static final String ASK =
            "SHOW SESSION STATUS WHERE Variable_name IN ('Com_begin', 'Com_commit', 'Com_rollback')";

    static Mono<MySqlBoundaries> of(MonitoredSession<?> link) {
        return link.send(ASK)
                .map(reply -> new MySqlBoundaries(
                        count(reply, "Com_begin"), count(reply, "Com_commit"), count(reply, "Com_rollback")));
    }

    private static long count(Reply reply, String name) {
        return reply.rows().stream()
                .filter(row -> name.equals(row.get(0)))
                .mapToLong(row -> Long.parseLong(String.valueOf(row.get(1))))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("SHOW SESSION STATUS has no row for " + name));
    }

    MySqlBoundaries since(MySqlBoundaries earlier) {
        return new MySqlBoundaries(begins - earlier.begins, commits - earlier.commits, rollbacks - earlier.rollbacks);
    }

    long ends() {
        return commits + rollbacks;
    }
}
