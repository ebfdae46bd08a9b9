package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.Topic.BATCHES;
import static io.reactivelock.generated.connections.Topic.CURSORS;
import static io.reactivelock.generated.connections.Topic.ISOLATION;
import static io.reactivelock.generated.connections.Topic.LARGE_OBJECTS;
import static io.reactivelock.generated.connections.Topic.METADATA;
import static io.reactivelock.generated.connections.Topic.MODES;
import static io.reactivelock.generated.connections.Topic.RIVALS;
import static io.reactivelock.generated.connections.Topic.SAVEPOINTS;
import static io.reactivelock.generated.connections.Topic.SCHEMAS;
import static io.reactivelock.generated.connections.Topic.STATEMENTS;
import static io.reactivelock.generated.connections.Topic.TRANSACTIONS;
import static io.reactivelock.generated.connections.Topic.UNWRAPPED;
import static io.reactivelock.generated.connections.Topic.WRITES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.generated.connections.Call.Action;
import io.reactivelock.generated.connections.Call.Trait;
import java.io.ByteArrayInputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.postgresql.PGConnection;

/** The vocabulary of JDBC. */
final class JdbcCalls {
    private static final String UPDATE = "UPDATE item_# SET n = n + 1 WHERE id = 1";
    private static final String INSERT = "INSERT INTO item_# VALUES (?, ?)";

    private final List<Call<JdbcSide>> calls = new ArrayList<>();
    private final Tables tables;
    private final JdbcDriver driver;

    private JdbcCalls(Tables tables) {
        this.tables = tables;
        this.driver = JdbcDriver.of(tables.pair());
    }

    static Vocabulary<JdbcSide> vocabulary(Tables tables) {
        JdbcCalls all = new JdbcCalls(tables);
        all.addTexts();
        all.addTransactions();
        all.addStatements();
        all.addBatches();
        all.addRivals();
        all.addCursors();
        all.addSettings();
        all.addMetadata();
        all.addLargeObjects();
        all.addUnwrapped();
        return new Vocabulary<>(all.calls, all.driver.setups(), true);
    }

    private void add(Topic topic, String name, Action<JdbcSide> action, Trait... traits) {
        calls.add(Call.of(topic, name, action, traits));
    }

    private void addControl(Topic topic, String name, Action<JdbcSide> action, Trait... traits) {
        Call<JdbcSide> end = Call.of(topic, name, action, traits);
        calls.add(driver == JdbcDriver.PGJDBC ? end : end.meeting(Accepted.AUTO_COMMIT_AFTER_BEGIN));
    }

    private void addTexts() {
        for (Text text : Text.all(tables)) {
            Call<JdbcSide> call = text.sentBy("execute", (side, sql) -> execute(side, side.connection, sql));
            calls.addAll(tables.rival().variants(call));
            if (text.topic() == Topic.SCRIPTS
                    && driver == JdbcDriver.MARIADB
                    && text.name().contains("SELECT")) {
                calls.add(text.sentBy("stream", (side, sql) -> {
                    try (Statement statement = side.connection.createStatement()) {
                        statement.setFetchSize(1);
                        side.seeResults(statement, statement.execute(sql));
                    }
                }));
            }
            if (text.topic().isBasic() || text.topic() == Topic.TRANSACTIONS_AS_TEXT) {
                calls.add(text.sentBy("prepare and execute", (side, sql) -> {
                    try (PreparedStatement statement = side.connection.prepareStatement(sql)) {
                        side.seeResults(statement, statement.execute());
                    }
                }));
            }
        }
    }

    private static void execute(JdbcSide side, Connection connection, String sql) throws SQLException {
        try (Statement statement = side.running(connection.createStatement())) {
            side.seeResults(statement, statement.execute(sql));
        }
    }

    private void addTransactions() {
        add(TRANSACTIONS, "setAutoCommit(false)", s -> s.connection.setAutoCommit(false), Trait.MANUAL, Trait.BEGINS);
        addControl(
                TRANSACTIONS,
                "setAutoCommit(true)",
                s -> s.connection.setAutoCommit(true),
                Trait.AUTOMATIC,
                Trait.COMMITS);
        addControl(TRANSACTIONS, "commit()", s -> s.connection.commit(), Trait.COMMITS);
        addControl(TRANSACTIONS, "rollback()", s -> s.connection.rollback());
        add(TRANSACTIONS, "getAutoCommit()", s -> {
            // HikariCP answers for a connection that it has evicted only if somebody has changed the mode before
            s.see(s.connection.isClosed() ? "closed" : s.connection.getAutoCommit());
        });
        addControl(SAVEPOINTS, "setSavepoint()", s -> s.savepoint = s.connection.setSavepoint(), Trait.OPENS);
        addControl(
                SAVEPOINTS, "setSavepoint(name)", s -> s.savepoint = s.connection.setSavepoint("written"), Trait.OPENS);
        add(SAVEPOINTS, "rollback(savepoint)", s -> {
            if (s.savepoint != null) {
                s.connection.rollback(s.savepoint);
            }
        });
        add(SAVEPOINTS, "releaseSavepoint(savepoint)", s -> {
            if (s.savepoint != null) {
                s.connection.releaseSavepoint(s.savepoint);
            }
        });
    }

    private void addStatements() {
        add(WRITES, "executeUpdate with parameters", s -> {
            try (PreparedStatement update = s.connection.prepareStatement(s.sql("UPDATE item_# SET n = n + ?"))) {
                update.setInt(1, 100);
                s.see(update.executeUpdate());
            }
        });
        add(WRITES, "executeUpdate of a kept statement", s -> {
            s.kept = s.kept == null ? s.connection.createStatement() : s.kept;
            s.see(s.kept.executeLargeUpdate(s.sql(UPDATE)));
        });
        add(STATEMENTS, "getGeneratedKeys()", s -> {
            try (Statement insert = s.connection.createStatement()) {
                s.see(insert.executeUpdate(s.sql("INSERT INTO item_# VALUES (9, 9)"), Statement.RETURN_GENERATED_KEYS));
                s.seeRows(insert.getGeneratedKeys());
            }
        });
        if (!tables.pair().isPostgres()) {
            add(STATEMENTS, "ask the connection for the warnings of a write, and clear them", s -> {
                try (Statement insert = s.connection.createStatement()) {
                    s.see(insert.executeUpdate(s.sql("INSERT IGNORE INTO item_# VALUES (1, 1)")));
                    s.seeWarnings(s.connection.getWarnings());
                    insert.clearWarnings();
                    s.seeWarnings(insert.getWarnings());
                }
            });
        }
        add(STATEMENTS, "executeQuery of an update", s -> {
            try (Statement statement = s.connection.createStatement()) {
                s.seeRows(statement.executeQuery(s.sql(UPDATE)));
            }
        });
        add(STATEMENTS, "executeUpdate without its parameters", s -> {
            try (PreparedStatement insert = s.connection.prepareStatement(s.sql(INSERT))) {
                // MariaDB's driver would fail in another way if it has not prepared this text before
                s.see(insert.getParameterMetaData().getParameterCount());
                s.see(insert.executeUpdate());
            }
        });
        add(STATEMENTS, "execute with a timeout and a limit of rows", s -> {
            try (Statement statement = s.connection.createStatement()) {
                statement.setQueryTimeout(3600);
                statement.setMaxRows(1);
                s.seeResults(statement, statement.execute(s.sql("SELECT abs(n) FROM item_# ORDER BY id")));
            }
        });
        add(STATEMENTS, "prepareCall {? = call bump_#()}", s -> {
            try (CallableStatement call = s.connection.prepareCall(s.sql("{? = call bump_#()}"))) {
                call.registerOutParameter(1, Types.INTEGER);
                call.execute();
                s.see(call.getInt(1));
            }
        });
        addControl(STATEMENTS, "commit() through the connection of a result", s -> {
            try (Statement statement = s.connection.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT 1")) {
                rows.getStatement().getConnection().commit();
            }
        });
    }

    private void addBatches() {
        for (List<Integer> ids : List.of(List.of(11, 12, 13), List.of(14, 1, 15), List.<Integer>of())) {
            add(BATCHES, "prepared batch that inserts " + ids, s -> {
                try (PreparedStatement insert = s.connection.prepareStatement(s.sql(INSERT))) {
                    for (int id : ids) {
                        insert.setInt(1, id);
                        insert.setInt(2, id);
                        insert.addBatch();
                    }
                    s.see(Arrays.toString(insert.executeBatch()));
                }
            });
        }
        for (String middle : List.of("DELETE FROM item_# WHERE id = 5", "INSERT INTO item_# VALUES (1, 1)", "SELEC")) {
            addBatch(UPDATE, middle, UPDATE);
        }
        Call<JdbcSide> committing = batch(UPDATE, "COMMIT");
        calls.add(driver == JdbcDriver.PGJDBC ? committing : committing.with(Trait.NEEDS_AUTO_COMMIT));
    }

    private void addBatch(String... texts) {
        calls.add(batch(texts));
    }

    private static Call<JdbcSide> batch(String... texts) {
        return Call.of(BATCHES, "batch " + List.of(texts), s -> {
            try (Statement statement = s.running(s.connection.createStatement())) {
                for (String text : texts) {
                    statement.addBatch(s.sql(text));
                }
                s.see(Arrays.toString(statement.executeBatch()));
            }
        });
    }

    private void addRivals() {
        Rival rival = tables.rival();
        Call<JdbcSide> prepared = Call.of(BATCHES, "a prepared batch", s -> {
            try (PreparedStatement update =
                    s.running(s.connection.prepareStatement(s.sql(Rival.PAUSING + " WHERE id = ?")))) {
                for (int id = 1; id <= 3; id++) {
                    update.setInt(1, id);
                    update.addBatch();
                }
                s.see(Arrays.toString(update.executeBatch()));
            }
        });
        Call<JdbcSide> plain = batch(UPDATE, Rival.PAUSING + " WHERE id = 2", "DELETE FROM item_# WHERE id = 3");
        for (Call<JdbcSide> batch : List.of(prepared, plain)) {
            calls.add(rival.cancelling(batch));
            calls.add(rival.deadlocking(tables.pair().isPostgres() ? batch : batch.meeting(Accepted.WHOLE_BATCH)));
        }
        add(RIVALS, "getGeneratedKeys() before and after a migration", this::writeDuringMigration, Trait.ALONE);
    }

    private void writeDuringMigration(JdbcSide side) throws SQLException {
        String sql = tables.rival().unprepared("UPDATE migrated SET n = n + 1 WHERE id = ?");
        // pgjdbc prepares a statement on the server at its fifth use
        for (int use = 0; use < 6; use++) {
            if (use == 5 && !side.isInTransaction()) {
                tables.rival().migrate();
            }
            try (PreparedStatement update = side.connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS)) {
                update.setInt(1, 1);
                side.see(update.executeUpdate());
                side.seeRows(update.getGeneratedKeys());
            }
        }
    }

    private void addCursors() {
        List<String> queries = new ArrayList<>(List.of(
                "SELECT n FROM item_# ORDER BY id",
                "SELECT abs(n) FROM item_# ORDER BY id",
                "SELECT n FROM item_# ORDER BY id FOR UPDATE"));
        // The drivers for MySQL confuse their replies if another call meets the error of an open cursor.
        if (driver == JdbcDriver.PGJDBC) {
            queries.addAll(List.of(Tables.FAILS_LATE, "UPDATE item_# SET n = n + 1 RETURNING 1"));
        } else if (driver == JdbcDriver.MARIADB) {
            add(CURSORS, "stream " + Tables.FAILS_LATE, s -> {
                s.openCursor(Tables.FAILS_LATE);
                s.readCursor(Integer.MAX_VALUE);
            });
        }
        queries.forEach(query -> add(CURSORS, "open cursor " + query, s -> s.openCursor(query), Trait.OPENS));
        add(CURSORS, "read a row of the cursor", s -> s.readCursor(1));
        add(CURSORS, "read the rest of the cursor", s -> s.readCursor(Integer.MAX_VALUE));
        add(CURSORS, "close the cursor", JdbcSide::closeCursor);
        add(CURSORS, "updateRow()", s -> {
            try (Statement query =
                            s.connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
                    ResultSet rows = query.executeQuery(s.sql("SELECT id, n FROM item_# ORDER BY id"))) {
                if (rows.next()) {
                    rows.updateInt(2, rows.getInt(2) + 7);
                    rows.updateRow();
                }
            }
        });
    }

    private void addSettings() {
        for (boolean value : List.of(true, false)) {
            Call<JdbcSide> call = Call.of(
                    MODES, "setReadOnly(" + value + ")", s -> s.connection.setReadOnly(value), Trait.SESSION_MODE);
            calls.add(driver == JdbcDriver.PGJDBC ? call : call.meeting(Accepted.PENDING_MODE));
        }
        add(MODES, "isReadOnly()", s -> s.see(s.connection.isReadOnly()));
        add(MODES, "getNetworkTimeout()", s -> s.see(s.connection.getNetworkTimeout()));
        addIsolation("READ_COMMITTED", Connection.TRANSACTION_READ_COMMITTED);
        addIsolation("REPEATABLE_READ", Connection.TRANSACTION_REPEATABLE_READ);
        add(ISOLATION, "getTransactionIsolation()", s -> s.see(s.connection.getTransactionIsolation()));
        String tenant = tables.named("{tenant}");
        if (tables.pair().isPostgres()) {
            addIsolation("SERIALIZABLE", Connection.TRANSACTION_SERIALIZABLE);
            add(SCHEMAS, "setSchema(tenant)", s -> s.connection.setSchema(tenant));
        } else {
            // at this level, InnoDB locks each row that it reads
            addIsolation("SERIALIZABLE", Connection.TRANSACTION_SERIALIZABLE, Trait.ALONE);
            add(SCHEMAS, "setCatalog(tenant)", s -> s.connection.setCatalog(tenant));
        }
        add(SCHEMAS, "getSchema()", s -> s.see(s.connection.getSchema()));
    }

    private void addIsolation(String name, int level, Trait... traits) {
        add(
                ISOLATION,
                "setTransactionIsolation(" + name + ")",
                s -> s.connection.setTransactionIsolation(level),
                traits);
    }

    private void addMetadata() {
        add(METADATA, "getCatalog()", s -> s.see(s.connection.getCatalog()));
        add(METADATA, "isValid()", s -> s.see(s.isValid()));
        add(METADATA, "getWarnings()", s -> s.seeWarnings(s.connection.getWarnings()));
        add(METADATA, "getMetaData().getPrimaryKeys()", s -> {
            String home = tables.named("{home}");
            String catalog = tables.pair().isPostgres() ? null : home;
            s.seeRows(s.connection.getMetaData().getPrimaryKeys(catalog, home, s.sql("item_#")));
        });
        add(METADATA, "execute an update through getMetaData().getConnection()", s -> {
            execute(s, s.connection.getMetaData().getConnection(), s.sql(UPDATE));
        });
        add(METADATA, "describe a prepared query", s -> {
            try (PreparedStatement query = s.connection.prepareStatement(s.sql("SELECT n FROM item_# WHERE id = ?"))) {
                s.see(query.getParameterMetaData().getParameterCount());
                s.see(query.getMetaData().getColumnLabel(1));
                s.see(query.getMetaData().isNullable(1));
            }
        });
    }

    private void addLargeObjects() {
        add(LARGE_OBJECTS, "Blob.getBytes()", s -> onBlob(s, blob -> s.see(new String(blob.getBytes(1, 3), UTF_8))));
        add(LARGE_OBJECTS, "Blob.setBytes()", s -> onBlob(s, blob -> s.see(blob.setBytes(1, "set".getBytes(UTF_8)))));
        add(LARGE_OBJECTS, "setBlob() and executeUpdate", s -> {
            try (PreparedStatement update = s.connection.prepareStatement(s.sql("UPDATE document_# SET body = ?"))) {
                update.setBlob(1, new ByteArrayInputStream("new".getBytes(UTF_8)));
                s.see(update.executeUpdate());
            }
        });
    }

    private static void onBlob(JdbcSide side, Action<Blob> action) throws Exception {
        try (Statement query = side.connection.createStatement();
                ResultSet rows = query.executeQuery(side.sql("SELECT body FROM document_#"))) {
            rows.next();
            action.run(rows.getBlob(1));
        }
    }

    private void addUnwrapped() {
        add(UNWRAPPED, "unwrap()", s -> s.see(s.unwrapped(driver.type) != null));
        addUnchecked("execute an update on the unwrapped connection", s -> {
            execute(s, s.unwrapped(driver.type), s.sql(UPDATE));
        });
        if (!tables.pair().isPostgres()) {
            return;
        }
        for (String rows : List.of("21,21", "22,22\n1,1")) {
            addUnchecked("COPY FROM with " + rows, s -> {
                PGConnection own = (PGConnection) s.unwrapped(driver.type);
                s.see(own.getCopyAPI().copyIn(s.sql("COPY item_# FROM STDIN (FORMAT csv)"), new StringReader(rows)));
            });
        }
        add(UNWRAPPED, "COPY TO", s -> {
            StringWriter rows = new StringWriter();
            PGConnection own = (PGConnection) s.unwrapped(driver.type);
            own.getCopyAPI().copyOut(s.sql("COPY (SELECT sum(n) FROM item_#) TO STDOUT"), rows);
            s.see(rows.toString().strip());
        });
    }

    private void addUnchecked(String name, Action<JdbcSide> action) {
        calls.add(Call.of(UNWRAPPED, name, action).meeting(Accepted.UNWRAPPED_OBJECT));
    }
}
