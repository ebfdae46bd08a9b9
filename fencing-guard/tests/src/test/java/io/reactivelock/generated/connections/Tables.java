package io.reactivelock.generated.connections;

import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The application's tables and role, and the settings of its sessions. A tenant has a second schema. */
final class Tables implements AutoCloseable {
    /** A query whose first rows reach only a reader that streams. */
    static final String FAILS_LATE = "SELECT fails_at_four(id)"
            + " FROM (SELECT 1 AS id UNION ALL SELECT 2 UNION ALL SELECT 3 UNION ALL SELECT 4) ids";

    private static final String ITEMS = " VALUES (1, 10), (2, 20), (3, 30), (4, 40), (5, 50)";

    /** PostgreSQL would take the rows in the order of their places, which each run changes. */
    private static final String IN_ORDER = "id IN (SELECT id FROM item_# WHERE id < 4 ORDER BY id FOR UPDATE)";

    /** A wait for a lock ends before the test's patience does, so that the report names the call. */
    static final long LOCK_SECONDS = Math.max(1, Patience.LIMIT.toSeconds() / 2);

    private final Database database;
    private final boolean isPostgres;
    private final String home;

    /** The statements that restore a part of the data, by the query that reads it. */
    private final Map<String, List<String>> parts = new LinkedHashMap<>();

    private final List<String> initial;
    private final Rival rival;

    Tables(Database database) {
        this.database = database;
        this.isPostgres = database.pair().isPostgres();
        this.home = database.execute(isPostgres ? "SELECT current_schema()" : "SELECT DATABASE()")
                .get(0);
        if (isPostgres) {
            createOnPostgres();
        } else {
            createOnMySql();
        }
        execute(
                "CREATE TABLE probe (id int PRIMARY KEY)",
                "CREATE TABLE contested AS SELECT 1 AS id",
                "CREATE TABLE migrated AS SELECT 1 AS id, 0 AS n, 0 AS note");
        parts.put("CONCAT('migrated: ', n) FROM migrated", List.of("UPDATE migrated SET n = 0"));
        execute(Routines.shared(isPostgres));
        execute(bothSides(Routines.ofSide(isPostgres).toArray(String[]::new)));
        forEachSide("CREATE VIEW bumping_# AS SELECT bump_#() AS n", "CREATE VIEW plain_# AS SELECT * FROM item_#");
        if (isPostgres) {
            execute("GRANT USAGE ON SCHEMA {home}, {tenant} TO {clerk}");
            execute("GRANT ALL ON ALL TABLES IN SCHEMA {home}, {tenant} TO {clerk}");
        }
        parts.values().forEach(this::execute);
        String query = "SELECT " + String.join(" UNION ALL SELECT ", parts.keySet());
        execute(isPostgres ? "PREPARE contents AS " + query : "PREPARE contents FROM \"" + query + "\"");
        execute(limits());
        this.initial = contents();
        this.rival = new Rival(this);
    }

    private void createOnPostgres() {
        execute("CREATE SCHEMA {tenant}", "CREATE ROLE {clerk}");
        createItems(
                "int", "ON CONFLICT (id) DO UPDATE SET n = excluded.n", "string_agg(id || '=' || n, ' ' ORDER BY id)");
        forEachSide(
                "CREATE TABLE deferred_# (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)",
                "CREATE TABLE document_# AS SELECT 1 AS id, lo_from_bytea(0, 'old') AS body");
        part("encode(lo_get(body), 'escape')", "document_#", "SELECT lo_put(body, 0, 'old') FROM document_#");
        part(
                "obj_description('item_#'::regclass, 'pg_class')",
                "(SELECT) comment_#",
                "COMMENT ON TABLE item_# IS NULL");
    }

    private void createOnMySql() {
        String user = database.execute("SELECT SUBSTRING_INDEX(CURRENT_USER(), '@', 1)")
                .get(0);
        MySqlServer.shared(pair().server() == Server.MYSQL ? MySqlFlavour.MYSQL : MySqlFlavour.MARIADB)
                .root()
                .execute(
                        named("CREATE DATABASE {tenant}"),
                        named("GRANT ALL ON {tenant}.* TO " + user),
                        named("CREATE ROLE {clerk}"),
                        named("GRANT {clerk} TO " + user),
                        // with a binary log, only an administrator could create a function otherwise
                        "SET GLOBAL log_bin_trust_function_creators = ON");
        execute("CREATE TABLE ballast (n int)");
        createItems(
                "int AUTO_INCREMENT", "ON DUPLICATE KEY UPDATE n = id * 10", "GROUP_CONCAT(id, '=', n ORDER BY id)");
        forEachSide("CREATE TABLE document_# (id int PRIMARY KEY, body blob) SELECT 1 AS id, 'old' AS body");
        part("CAST(body AS CHAR)", "document_#", "UPDATE document_# SET body = 'old'");
    }

    private void createItems(String key, String orUpdate, String rows) {
        for (String table : List.of("item_#", "{tenant}.item_#")) {
            forEachSide("CREATE TABLE " + table + " (id " + key + " PRIMARY KEY, n int)");
            part(
                    rows,
                    table,
                    "DELETE FROM " + table + " WHERE id > 5",
                    "INSERT INTO " + table + ITEMS + " " + orUpdate);
        }
    }

    private void part(String value, String table, String... restore) {
        for (int side = 0; side < 2; side++) {
            int number = side;
            parts.put(
                    Side.sql("CONCAT_WS(': ', '" + table + "', " + value + ") FROM " + table, side),
                    Stream.of(restore).map(sql -> Side.sql(sql, number)).toList());
        }
    }

    private void forEachSide(String... templates) {
        execute(bothSides(templates));
    }

    private static List<String> bothSides(String... templates) {
        return Stream.of(templates)
                .flatMap(template -> Stream.of(Side.sql(template, 0), Side.sql(template, 1)))
                .toList();
    }

    private void execute(String... statements) {
        execute(List.of(statements));
    }

    private void execute(List<String> statements) {
        database.execute(statements.stream().map(this::named).toArray(String[]::new));
    }

    Database database() {
        return database;
    }

    Rival rival() {
        return rival;
    }

    Pair pair() {
        return database.pair();
    }

    /** Fills in the names that differ from run to run, and the SQL that differs between the servers. */
    String named(String template) {
        return template.replace("{home}", home)
                .replace("{tenant}", home + "tenant")
                .replace("{clerk}", home + "clerk")
                .replace("{inOrder}", isPostgres ? IN_ORDER : "id < 4")
                .replace("{key}", String.valueOf(home.hashCode() >>> 1));
    }

    /** Returns the committed data, with one line for each part. */
    List<String> contents() {
        return database.execute("EXECUTE contents");
    }

    List<String> initial() {
        return initial;
    }

    /** Returns the data, and restores the parts that have changed. */
    List<String> takeContents() {
        List<String> contents = contents();
        List<List<String>> restores = List.copyOf(parts.values());
        for (int part = 0; part < contents.size(); part++) {
            if (!contents.get(part).equals(initial.get(part))) {
                execute(restores.get(part));
            }
        }
        return contents;
    }

    /** Returns the lines of the data that another state lacks. */
    static String only(List<String> contents, List<String> other) {
        return contents.stream().filter(line -> !other.contains(line)).collect(Collectors.joining("; "));
    }

    /** Returns the statements with which each session starts. */
    List<String> opening() {
        List<String> statements = new ArrayList<>(limits());
        if (isPostgres) {
            statements.addAll(bothSides("PREPARE prepared_# AS SELECT bump_#()"));
        } else {
            statements.addAll(bothSides("PREPARE prepared_# FROM 'UPDATE item_# SET n = n + 1 WHERE id = 1'"));
            statements.add("SET @opened = 1"); // a driver with a failover URL can replace its session in silence
        }
        return statements;
    }

    private List<String> limits() {
        return List.of(
                isPostgres
                        ? "SET lock_timeout = '" + LOCK_SECONDS + "s'"
                        : "SET innodb_lock_wait_timeout = " + LOCK_SECONDS + ", lock_wait_timeout = " + LOCK_SECONDS);
    }

    /** Returns a query for the {@link Settings} that a program or the guard can leave in a session. */
    String settings() {
        if (isPostgres) {
            return Stream.of(
                            "search_path",
                            "default_transaction_isolation",
                            "default_transaction_read_only",
                            "statement_timeout",
                            "lock_timeout",
                            "idle_in_transaction_session_timeout")
                    .map(name -> "current_setting('" + name + "'), ")
                    .collect(Collectors.joining(
                            "",
                            "SELECT concat_ws(' ', 1, current_user, ",
                            "(SELECT count(*) FROM pg_cursors WHERE is_holdable), (SELECT count(*) FROM pg_locks"
                                    + " WHERE locktype = 'advisory' AND pid = pg_backend_pid()))"));
        }
        // reading a table fails after LOCK TABLES, and uses up the settings for the next transaction
        String prefix = pair().server() == Server.MYSQL ? "@@transaction_" : "@@tx_";
        return "SELECT CONCAT_WS(' ', @@autocommit + 0, DATABASE(), CURRENT_ROLE(), " + prefix + "isolation, " + prefix
                + "read_only, @@innodb_lock_wait_timeout, @@wait_timeout, @mine, @opened, COUNT(*), LAST_INSERT_ID(0))"
                + " FROM " + home + ".probe";
    }

    /** Returns the statements that give a session its first settings, with auto-commit. */
    List<String> restoring() {
        List<String> statements = new ArrayList<>(
                isPostgres
                        ? List.of("RESET ROLE", "RESET ALL", "CLOSE ALL")
                        : List.of(
                                "SET autocommit = 1, @mine = NULL",
                                "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ WRITE",
                                "SET ROLE NONE",
                                "USE " + home));
        statements.addAll(limits());
        return statements;
    }

    @Override
    public void close() throws SQLException {
        rival.close();
    }
}
