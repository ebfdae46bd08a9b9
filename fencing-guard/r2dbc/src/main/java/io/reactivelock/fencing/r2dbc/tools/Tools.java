package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** The statements of the row and name locks in one kind of database. Methods check their arguments when called. */
interface Tools {
    static Tools of(ConnectionFactory pool, FencingGuardOptions options) {
        CallRunner<Connection> runner = R2dbcPool.runner(pool, options);
        return R2dbcPool.isMySql(pool) ? new MySqlTools(runner) : new PostgresTools(runner);
    }

    CallRunner<Connection> runner();

    /** Tells whether the user's SELECT has a locking clause. */
    boolean isLocking(String sql);

    /** Runs the user's SELECT under the lock timeout, and restores the previous timeout. */
    <T> Mono<T> lockRows(Connection connection, String what, Mono<T> select);

    Names names(Collection<String> names);

    /** Creates the objects that {@link Names} need. */
    Mono<Void> createSchemaOfNames();

    /** Tells whether a caller's transaction reads from an old snapshot without an error when it writes. */
    boolean hidesConflicts();

    /** The names of one call of {@link TransactionLock}. */
    interface Names {
        /** Describes the names, for error messages. */
        String what();

        /** Returns the distinct numbers that the database locks. */
        List<Long> keys();

        /** Returns the step that locks the names in a transaction, and emits whether all are locked. */
        Function<Connection, Mono<Boolean>> locking(Mode mode);
    }

    /** Whether a lock waits, and who began its transaction. */
    enum Mode {
        WAIT_IN_OWN,
        /** An own transaction that has the lock timeout already. */
        WAIT_IN_LIMITED,
        TRY_IN_OWN,
        WAIT_IN_CALLERS,
        TRY_IN_CALLERS;

        boolean waits() {
            return this != TRY_IN_OWN && this != TRY_IN_CALLERS;
        }

        boolean isOwn() {
            return this != WAIT_IN_CALLERS && this != TRY_IN_CALLERS;
        }
    }
}
