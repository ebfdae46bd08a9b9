package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The parts of the protocol that differ between PostgreSQL and MySQL: error codes, transaction control and the
 * classification of SQL. A dialect knows no driver. {@link SqlPool#dialect} creates it, and all calls of a
 * {@link CallRunner} share it, so it must be thread-safe. A {@code description} names the operation in error messages.
 */
public interface Dialect {
    DatabaseErrors errors();

    /**
     * Runs a call on a borrowed connection in auto-commit, which MySQL's dialect turns on if necessary. It fails if the
     * driver reports a foreign transaction; for an unknown state, also use {@link #unlessInTransaction}.
     */
    <T> Mono<T> inAutoCommit(MonitoredSession<?> monitored, String description, Supplier<Mono<T>> call);

    /**
     * Asks the server to stop the running statement of a borrowed connection. It may send nothing, as during a commit.
     * On MySQL it always makes the connection unusable. (T4, G12)
     *
     * @param isLast whether the connection closes next
     */
    Mono<Void> interrupt(MonitoredSession<?> monitored, boolean isLast);

    /** Returns the query with which dead-connection detection finds out whether a session is active. */
    SessionInspector inspector();

    /**
     * Runs statements, and fails if the server reports an open transaction, which must never commit. PostgreSQL sends
     * them even then, and closing the connection rolls them back. It serves drivers that do not track the transaction
     * status.
     */
    <T> Mono<T> unlessInTransaction(MonitoredSession<?> monitored, String description, Mono<T> statements);

    /**
     * Returns the plan of a transaction without a fence. If the work has already started, its begin rolls back first.
     */
    GuardTransaction.Plan unfenced(String description, Isolation level);

    /**
     * The statements with which {@link HomeSchema} compares two sessions.
     *
     * @param current selects the name of the schema in which the session creates tables, or an empty string
     * @param guards selects the name of each schema with a guard that the user may access
     * @param mayCreate selects a row unless the session is known to be unable to create tables
     * @param select switches the session to the quoted schema that is appended
     * @param quote encloses an identifier
     */
    record SchemaSql(String current, String guards, String mayCreate, String select, String quote) {}

    SchemaSql schemaSql();

    /** Queries the session's default isolation level. */
    Mono<Isolation> isolation(MonitoredSession<?> monitored);

    /** Returns whether a transaction can get its snapshot with a statement. */
    boolean mayTakeSnapshot(UserStatement statement);

    /**
     * Emits whether the open transaction reads from one snapshot until its end, or nothing if it has failed.
     *
     * @param isRepeatableRead the application's choice for this one transaction, if it has made one
     */
    Mono<Boolean> keepsSnapshot(MonitoredSession<?> monitored, @Nullable Boolean isRepeatableRead);

    /** Returns whether a user's SQL string obviously ends the open transaction. */
    boolean endsTransaction(String sql);

    /** Classifies an application's SQL string, and adds its effects to those of the earlier strings of its batch. */
    UserStatement read(UserStatement earlier, String sql);

    /**
     * Replaces MySQL's {@code ROW_COUNT()} with {@code rows}. Returns null if the SQL needs a count that cannot be
     * restored.
     */
    default @Nullable String withRowCount(String sql, long rows) {
        return sql;
    }

    /** Emits the quoted schema in which a session finds the guard, or nothing if it finds none. */
    Mono<String> locate(MonitoredSession<?> monitored);

    /**
     * Finds out how routines may be called, as behind a pooler, for an entry check that no {@link #locate} has preceded.
     */
    default Mono<Void> learnCallStyle(MonitoredSession<?> monitored) {
        return Mono.empty();
    }

    /** Qualifies the guard's table and routine names in a statement with a schema. */
    String qualified(String sql, String schema);

    /** Returns the statement to send, with its values inlined if it {@link Sql#needsLiterals}. */
    default Sql forDriver(Sql statement) {
        return statement;
    }

    /** Sees each reply to the guard's statements, in order to report the sessions that they have terminated. */
    default void onReply(Reply reply) {}

    /**
     * Rolls back, and restores the session's settings. After a cancellation, MySQL discards the connection instead of
     * restoring it.
     */
    Mono<Void> rollBack(MonitoredSession<?> monitored);

    /**
     * Signals the error of a call, and marks its connection unusable if it no longer leads to the primary. The guard's
     * read-only error is then transient. (E18)
     */
    <T> Mono<T> failed(MonitoredSession<?> monitored, Throwable error);
}
