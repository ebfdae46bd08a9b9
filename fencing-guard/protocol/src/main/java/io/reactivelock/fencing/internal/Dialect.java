package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The errors and the transactions of one kind of database. */
public interface Dialect {
    /** Translates a failure to get a connection. */
    Throwable ofConnecting(String description, Throwable error);

    /** Translates the error of the guard's own statement. Every database error becomes a guard exception. */
    Throwable translateGuardError(String description, Stage stage, Throwable error);

    /** Translates the error of a user's statement, if it concerns the fence, the transaction or the connection. */
    Throwable translateUserError(String description, Stage stage, Throwable error);

    /** Tells whether a connection must be closed after an error, so that no later borrower gets it. */
    boolean endsConnection(Throwable error);

    /** Tells whether the connection or a reply was lost. */
    boolean isLost(Throwable error);

    /** Runs a call on a borrowed connection in auto-commit, or fails if it has a foreign transaction. */
    <T> Mono<T> inAutoCommit(MonitoredSession<?> monitored, String description, Supplier<Mono<T>> call);

    /**
     * Asks the server to stop the running statement of a borrowed connection. (T4, G12)
     *
     * @param isLast whether the connection closes next
     */
    Mono<Void> interrupt(MonitoredSession<?> monitored, boolean isLast);

    SessionInspector inspector();

    /** Tells whether a statement found a transaction that the guard did not begin. */
    boolean isForeignTransaction(Throwable error);

    /** Asks the server for a foreign transaction, for a driver that does not know. Such a transaction never commits. */
    <T> Mono<T> unlessInTransaction(MonitoredSession<?> monitored, String description, Mono<T> statements);

    /** Returns the form of a transaction without a fence. After the start of the work, its begin rolls back first. */
    GuardTransaction.Plan unfenced(String description, Isolation level);

    /** Asks for the session's default level. */
    Mono<Isolation> isolation(MonitoredSession<?> monitored);

    /** Tells whether a transaction can get its snapshot with a statement. */
    boolean mayTakeSnapshot(UserStatement statement);

    /**
     * Emits whether the open transaction reads from one snapshot until its end, or nothing if it has failed.
     *
     * @param isRepeatableRead the application's choice for this one transaction, if it has made one
     */
    Mono<Boolean> keepsSnapshot(MonitoredSession<?> monitored, @Nullable Boolean isRepeatableRead);

    /** Tells whether a user's text plainly ends the open transaction. */
    boolean endsTransaction(String sql);

    /** Returns the effects of an application's text, behind those of the earlier texts of its batch. */
    UserStatement read(UserStatement earlier, String sql);

    /** Returns a text that no longer asks the server for the previous statement's counts, or null if it has to. */
    @Nullable
    String withRowCount(String sql, long rows);

    /** Emits the quoted schema in which a session finds the guard, or nothing if it finds none. */
    Mono<String> locate(MonitoredSession<?> monitored);

    /**
     * Learns which routines the schema has, ahead of an entry that no {@link #locate} of this guard may have preceded.
     * A dialect that can repeat a call after a missing routine need not ask.
     */
    default Mono<Void> learnVersion(MonitoredSession<?> monitored) {
        return Mono.empty();
    }

    /** Returns a statement of the guard that names the schema of its tables and routines. */
    String qualified(String sql, String schema);

    /** Returns a statement as the driver gets it, with its values in the text if it {@link Sql#needsLiterals}. */
    default Sql forDriver(Sql statement) {
        return statement;
    }

    /** Tells whether a driver's error means that the session has not found one of the guard's tables or routines. */
    boolean lacksGuard(Throwable error);

    /** Reports the sessions that the server says it has ended, if any statement of the guard can end one. */
    default void onReply(Reply reply) {}

    /** Rolls back, and restores the settings of the session. */
    Mono<Void> rollBack(MonitoredSession<?> monitored);

    /** Signals the error of a call, after deciding whether its connection still leads to the primary. (E18) */
    <T> Mono<T> failed(MonitoredSession<?> monitored, Throwable error);

    /** The first call of a JVM blocks while it reads its SQL from the class path. */
    Fences fences(CallRunner<?> runner, LeaseLookup leases);

    Operations operations(CallRunner<?> runner);
}
