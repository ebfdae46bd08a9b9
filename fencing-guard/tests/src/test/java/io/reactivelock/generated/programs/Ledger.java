package io.reactivelock.generated.programs;

import io.reactivelock.generated.Database;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The table that programs write, which knows the transaction of each row.
 *
 * <p>The first statement of each work writes the anchor row. On PostgreSQL, a row of the same transaction has the
 * anchor's {@code xmin}. MySQL shows no transaction ids. There, the anchor sets a savepoint, which ends with its
 * transaction, and a procedure stores with each row whether that savepoint exists.
 */
final class Ledger {
    static final int ANCHOR = 0;

    /** The prefix stops r2dbc-mariadb from preparing on the server, which hangs beside a second statement. */
    private static final String BOUND_CALL = "/*text*/CALL put(?, ?)";

    private final Database database;
    private final boolean isPostgres;
    private int slots;

    /** A row, and whether the anchor's transaction wrote it. */
    record Row(int number, boolean checked) {}

    /** The statements that write copies of one row. The query for a cursor writes only on PostgreSQL. */
    record Write(String text, String bound, String cursor, List<Object> values) {}

    Ledger(Database database) {
        this.database = database;
        this.isPostgres = database.pair().isPostgres();
        database.execute(
                "CREATE TABLE slot (id INT PRIMARY KEY, version BIGINT)",
                "CREATE TABLE entry (run INT, number INT, checked BOOLEAN)",
                "CREATE INDEX entry_run ON entry (run)");
        if (isPostgres) {
            database.execute("CREATE FUNCTION put(INT, INT) RETURNS INT LANGUAGE sql"
                    + " AS 'INSERT INTO entry VALUES ($1, $2) RETURNING number'");
        } else {
            database.execute("""
                    CREATE PROCEDURE put(of_run INT, with_number INT) BEGIN
                      DECLARE is_checked BOOLEAN DEFAULT TRUE;
                      DECLARE CONTINUE HANDLER FOR 1305 SET is_checked = FALSE;
                      IF with_number > 0 THEN RELEASE SAVEPOINT anchor; END IF;
                      IF is_checked THEN SAVEPOINT anchor; END IF;
                      INSERT INTO entry VALUES (of_run, with_number, is_checked);
                    END""");
        }
    }

    /** Adds a row for the entry points that lock one, and returns its id. */
    int newSlot() {
        database.execute("INSERT INTO slot VALUES (" + ++slots + ", 0)");
        return slots;
    }

    Write write(int run, int number) {
        String values = "(" + run + ", " + number + ")";
        return isPostgres
                ? new Write(
                        "INSERT INTO entry VALUES " + values,
                        "INSERT INTO entry VALUES ($1, $2)",
                        "SELECT put($1, $2) FROM generate_series(1, 2)",
                        List.of(run, number))
                : new Write("CALL put" + values, BOUND_CALL, "SELECT ? UNION ALL SELECT ?", List.of(run, number));
    }

    /** Returns the committed rows of a run, in the order of their numbers. */
    List<Row> rows(int run) {
        String ofAnchor = " FROM entry WHERE run = " + run + " AND number = " + ANCHOR + ")";
        String checked = isPostgres ? "xmin = (SELECT xmin" + ofAnchor : "checked AND EXISTS (SELECT 1" + ofAnchor;
        return database
                .execute("SELECT CASE WHEN " + checked + " THEN number ELSE -number END FROM entry WHERE run = " + run
                        + " ORDER BY entry.number")
                .stream()
                .map(Integer::parseInt)
                .map(signed -> new Row(Math.abs(signed), signed >= 0))
                .toList();
    }

    static Set<Integer> numbers(List<Row> rows) {
        return rows.stream().map(Row::number).collect(Collectors.toSet());
    }
}
