package io.reactivelock.generated.connections;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.reactivelock.generated.Patience;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Another user of the database, who acts in the middle of a holder's call and commits no row.
 *
 * <p>The SQL function {@code meet} waits at a gate, and then locks the row of the table {@code contested}. The rival
 * closes that gate before the call, and makes its move once the server shows that the holder waits there. Each run
 * therefore meets the move at the same point.
 */
final class Rival implements AutoCloseable {
    /** An update that waits at the gate when it reaches the second row. */
    static final String PAUSING = "UPDATE item_# SET n = n + meet(id)";

    /** InnoDB ends the transaction that has changed fewer rows, and no sequence changes this many. */
    private static final String BALLAST = IntStream.range(0, 500)
            .mapToObj(row -> "(0)")
            .collect(Collectors.joining(",", "INSERT INTO ballast VALUES ", ""));

    private static final String AT_MYSQL_GATE =
            " FROM information_schema.processlist WHERE state = 'User lock' AND db = '{home}'";

    private static final String CANCELED = "57014";
    private static final long POLL_MILLIS = 2;

    private final Tables tables;
    private final boolean isPostgres;
    private final ExecutorService threads = Executors.newCachedThreadPool(Runner.daemons("rival"));
    private final AtomicReference<Runnable> takeover = new AtomicReference<>();
    private Connection session;
    private String processId;
    private boolean isWide;
    private int texts;

    Rival(Tables tables) {
        this.tables = tables;
        this.isPostgres = tables.pair().isPostgres();
    }

    /** An error of the rival, which must not pass for an outcome of the holder's call. */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Failure(String message, Throwable cause) {
            super(message + ": " + cause, cause);
        }
    }

    /** Returns a call with each move if it pauses, and otherwise the call itself. */
    <S extends Side> List<Call<S>> variants(Call<S> call) {
        return call.has(Call.Trait.PAUSES) ? List.of(cancelling(call), deadlocking(call)) : List.of(call);
    }

    /** Returns a call that another thread cancels at the gate. */
    <S extends Side> Call<S> cancelling(Call<S> call) {
        return call.atGate(
                Topic.CANCELS,
                "cancel",
                side -> meet(side, call, end -> {
                    // a cancel that reaches the server would race with the opening of the gate
                    if (cancel(side)) {
                        Patience.await("the end of a cancelled call", end);
                    }
                }));
    }

    /** Connector/J notes its cancel only after the server has acted, so its own method gives either of two errors. */
    private boolean cancel(Side side) throws Exception {
        if (!tables.pair().driver().equals("mysql-connector-j")) {
            return side.cancel();
        }
        inspect("KILL QUERY " + inspect("SELECT id" + AT_MYSQL_GATE));
        return true;
    }

    /** Returns a call that ends in a deadlock if its session has kept the lock of its first row up to the gate. */
    <S extends Side> Call<S> deadlocking(Call<S> call) {
        return call.atGate(Topic.RIVALS, "cross the locks of", side -> {
            AtomicReference<CompletableFuture<Void>> request = new AtomicReference<>();
            try {
                meet(side, call, end -> request.set(crossLocks(side)));
            } finally {
                if (request.get() != null) {
                    withdraw(request.get());
                }
            }
        });
    }

    /** Lets the next holder advance at the gate, in place of the call's own move, or else after the call. */
    <T> T takingOver(Runnable advance, Supplier<T> call) {
        takeover.set(advance);
        try {
            return call.get();
        } finally {
            takeOver();
        }
    }

    private boolean takeOver() {
        Runnable advance = takeover.getAndSet(null);
        if (advance != null) {
            advance.run();
        }
        return advance != null;
    }

    private <S extends Side> void meet(S side, Call<S> call, Call.Action<CompletableFuture<Void>> move)
            throws Exception {
        CompletableFuture<Void> end = new CompletableFuture<>();
        inspect(isPostgres ? "SELECT pg_advisory_lock({key}, 9)" : "SELECT GET_LOCK('{home} gate', 0)");
        CompletableFuture<Void> moved = CompletableFuture.runAsync(() -> moveAtGate(move, end), threads);
        try {
            call.action().run(side);
        } finally {
            end.complete(null);
            Patience.await("the rival's move", moved);
        }
    }

    private void moveAtGate(Call.Action<CompletableFuture<Void>> move, CompletableFuture<Void> end) {
        String waiters = isPostgres
                ? "SELECT count(*) FROM pg_locks WHERE NOT granted AND locktype = 'advisory' AND classid = {key}"
                : "SELECT COUNT(*)" + AT_MYSQL_GATE;
        try {
            if (shows(waiters, end) && !takeOver()) {
                move.run(end);
            }
        } catch (Exception e) {
            throw new Failure("a move at the gate has failed", e);
        } finally {
            inspect(isPostgres ? "SELECT pg_advisory_unlock({key}, 9)" : "SELECT RELEASE_LOCK('{home} gate')");
        }
    }

    /** Asks the server until it counts a waiting session, or until the call that might wait has ended. */
    private boolean shows(String count, CompletableFuture<Void> end) {
        while (!end.isDone() && !threads.isShutdown()) {
            if (!inspect(count).equals("0")) {
                return true;
            }
            end.copy().completeOnTimeout(null, POLL_MILLIS, MILLISECONDS).join();
        }
        return false;
    }

    /** Takes the row that the holder needs next, and asks for the one that it has written first. */
    private CompletableFuture<Void> crossLocks(Side side) {
        execute("BEGIN");
        if (execute("SELECT id FROM contested FOR UPDATE SKIP LOCKED") == null) {
            return CompletableFuture.completedFuture(null); // the holder's transaction has that row already
        }
        if (!isPostgres) {
            execute(BALLAST);
        }
        CompletableFuture<Void> request = CompletableFuture.runAsync(
                () -> {
                    execute(side.sql("SELECT id FROM item_# WHERE id = 1 FOR UPDATE"));
                    execute("ROLLBACK");
                },
                threads);
        if (isPostgres) {
            // PostgreSQL looks for a deadlock once in each wait, so the holder's wait must be the second one
            shows("SELECT cardinality(pg_blocking_pids(" + processId + "))", request);
        }
        return request;
    }

    /** On PostgreSQL, a holder with a savepoint keeps its earlier locks after a deadlock. */
    private void withdraw(CompletableFuture<Void> request) {
        if (isPostgres && shows("SELECT cardinality(pg_blocking_pids(" + processId + "))", request)) {
            inspect("SELECT pg_cancel_backend(" + processId + ")");
        }
        Patience.await("the end of the rival's request", request);
        execute("ROLLBACK");
    }

    /** Returns a text that no connection has prepared in an earlier run, for an earlier shape of its table. */
    String unprepared(String sql) {
        return sql + " AND " + texts++ + " >= 0";
    }

    /** Changes the type of a column, as a migration does. The holder must have no open transaction. */
    void migrate() {
        isWide = !isWide;
        inspect("ALTER TABLE migrated " + (isPostgres ? "ALTER note TYPE " : "MODIFY note ")
                + (isWide ? "bigint" : "int"));
    }

    /** Tells whether another session sees a row of a holder. */
    boolean sees(Side side, int id) {
        return !inspect(side.sql("SELECT count(*) FROM item_# WHERE id = " + id))
                .equals("0");
    }

    private String inspect(String sql) {
        try {
            return String.join("", tables.database().execute(tables.named(sql)));
        } catch (IllegalStateException e) {
            throw new Failure("the rival has failed in " + sql, e.getCause());
        }
    }

    /** Returns the first value of a statement of the rival's own session, or null. */
    private String execute(String sql) {
        try (Statement statement = session().createStatement()) {
            if (!statement.execute(sql)) {
                return null;
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? rows.getString(1) : null;
            }
        } catch (SQLException e) {
            if (CANCELED.equals(e.getSQLState())) {
                return null; // the rival has withdrawn its request
            }
            throw new Failure("the rival has failed in " + sql, e);
        }
    }

    private Connection session() throws SQLException {
        if (session == null) {
            session = DriverManager.getConnection(tables.database().jdbcUrl());
            if (isPostgres) {
                execute("SET deadlock_timeout = '1d'");
                processId = execute("SELECT pg_backend_pid()");
            }
        }
        return session;
    }

    @Override
    public void close() throws SQLException {
        threads.shutdown();
        if (session != null) {
            session.abort(Runnable::run);
        }
    }
}
