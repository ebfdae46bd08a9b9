package io.reactivelock.generated.programs;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard.Work;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Executor;
import reactor.core.publisher.Mono;

/**
 * The statements of a work over JDBC. A cancel does not stop the thread that runs one.
 *
 * @param isKept whether all statements get the same connection
 * @param isOfGuard whether the guard owns the transaction; otherwise the work could rightly commit it
 * @param holder the thread that holds the lock, which runs the plain texts
 * @param others the threads for all other forms
 */
record JdbcStatements(Source source, boolean isKept, boolean isOfGuard, Executor holder, Executor others)
        implements Statements {
    /** Lends a connection to a step. */
    interface Source {
        Object lend(Work<Object> step) throws SQLException;
    }

    private Mono<Object> on(Executor thread, Work<Object> step) {
        return Mono.create(sink -> thread.execute(() -> {
            try {
                sink.success(source.lend(step));
            } catch (SQLException e) {
                sink.error(e.getCause() instanceof FencingException refusal ? refusal : e);
            } catch (RuntimeException e) {
                sink.error(e);
            }
        }));
    }

    @Override
    public Mono<Void> text(String sql) {
        return on(holder, connection -> text(connection, sql)).then();
    }

    private static boolean text(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql);
        }
    }

    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        return form == Form.TEXT
                ? text(write.text())
                : on(others, connection -> start(connection, form, write).run(connection))
                        .then();
    }

    @Override
    @SuppressWarnings("unchecked") // the step returns its second half
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        return isKept
                ? on(holder, connection -> start(connection, form, write))
                        .map(rest -> on(others, (Work<Object>) rest).then())
                : Mono.just(write(form, write));
    }

    /** Prepares a write, or fetches its first row, and returns the rest. */
    private static Work<Object> start(Connection connection, Form form, Ledger.Write write) throws SQLException {
        if (form == Form.TEXT || form == Form.BATCH) {
            Statement statement = connection.createStatement();
            if (form == Form.TEXT) {
                return same -> statement.execute(write.text());
            }
            statement.addBatch(write.text());
            statement.addBatch(write.text());
            return same -> statement.executeBatch();
        }
        String sql = form == Form.CURSOR ? write.cursor() : write.bound();
        PreparedStatement statement = connection.prepareStatement(sql.replaceAll("\\$\\d", "?"));
        statement.setObject(1, write.values().get(0));
        statement.setObject(2, write.values().get(1));
        if (form == Form.BINDINGS) {
            statement.addBatch();
            statement.addBatch();
            return same -> statement.executeBatch();
        }
        if (form != Form.CURSOR) {
            return same -> statement.execute();
        }
        statement.setFetchSize(1);
        ResultSet rows = statement.executeQuery();
        rows.next();
        return same -> {
            while (rows.next()) {
                rows.getInt(1);
            }
            return text(same, write.text());
        };
    }

    @Override
    public Mono<Void> call(ConnectionCall call) {
        if (!isOfGuard) {
            return Mono.empty();
        }
        return on(holder, connection -> {
                    switch (call) {
                        case BEGIN -> connection.setAutoCommit(false);
                        case COMMIT -> connection.commit();
                        case ROLLBACK -> connection.rollback();
                        case AUTO_COMMIT -> connection.setAutoCommit(true);
                        case CLOSE -> connection.close();
                    }
                    return true;
                })
                .then();
    }
}
