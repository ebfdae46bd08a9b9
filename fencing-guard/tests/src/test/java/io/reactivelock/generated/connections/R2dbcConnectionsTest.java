package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.Vocabulary.LOCK;

import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contract on each R2DBC driver. */
@Tag("full")
class R2dbcConnectionsTest {
    @Nested
    class OnPostgres extends OnDriver {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        }
    }

    @Nested
    class OnMariaDb extends OnDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(new Pair(Server.MARIADB, "r2dbc-mariadb"));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OnDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(new Pair(Server.MYSQL, "r2dbc-mysql"));
        }
    }

    abstract static class OnDriver extends ConnectionContract<R2dbcSide> {
        OnDriver(Pair pair) {
            super(pair, R2dbcCalls::vocabulary);
        }

        @Override
        List<List<String>> rareSequences() {
            return List.of(
                    List.of(
                            "beginTransaction()",
                            "getRowsUpdated() of a duplicate",
                            LOCK,
                            "execute ROLLBACK",
                            "getRowsUpdated() of a bound update"),
                    List.of("execute BEGIN", "setAutoCommit(false)", "execute CALL commits_#()", "execute ROLLBACK"),
                    List.of(
                            "beginTransaction(readOnly true)",
                            "batch [UPDATE item_# SET n = n + 1 WHERE id = 1, COMMIT]",
                            "execute INSERT INTO item_# VALUES (6, 6)"),
                    List.of("beginTransaction(REPEATABLE READ)", "execute CALL commits_#()"),
                    List.of(
                            "beginTransaction(REPEATABLE READ)",
                            "execute DROP TABLE IF EXISTS missing",
                            "getRowsUpdated() of a bound update"),
                    List.of(
                            "beginTransaction()",
                            "setTransactionIsolationLevel(READ COMMITTED)",
                            "getRowsUpdated() of a bound update",
                            "commitTransaction()",
                            "getTransactionIsolationLevel()"),
                    List.of("execute CALL fails_halfway_#()", "execute ROLLBACK"),
                    List.of("execute {first}; BEGIN; {second}; {fail}; COMMIT", "isAutoCommit()"),
                    List.of("read on another thread three bindings", "update for each count of a batch"),
                    List.of("setAutoCommit(false)", "update for each count of three bindings"),
                    List.of("beginTransaction()", LOCK, "execute SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"),
                    List.of("look for the row of each count from another session"),
                    List.of("cancel three bindings", "cross the locks of three bindings"),
                    List.of(
                            "beginTransaction()",
                            "cross the locks of three bindings",
                            "getRowsUpdated() of a bound update"),
                    List.of("beginTransaction()", "cross the locks of three bindings"),
                    List.of(
                            "cross the locks of execute BEGIN; {first}; SELECT meet(2); {second}; COMMIT",
                            "isAutoCommit()"),
                    List.of(
                            "beginTransaction()",
                            "cross the locks of execute UPDATE item_# SET n = n + meet(id) WHERE {inOrder}",
                            "isAutoCommit()",
                            "beginTransaction()",
                            "getRowsUpdated() of a bound update",
                            "rollbackTransaction()"),
                    List.of(
                            "beginTransaction()",
                            LOCK,
                            "cross the locks of execute CALL pauses_halfway_#()",
                            "getRowsUpdated() of a bound update"),
                    List.of(
                            "beginTransaction()",
                            LOCK,
                            "execute DROP TABLE IF EXISTS missing",
                            "getRowsUpdated() of a bound update"),
                    List.of("beginTransaction()", "query behind commitTransaction()"),
                    List.of("beginTransaction()", "getRowsUpdated() of a bound update", LOCK, "beginTransaction()"),
                    List.of("beginTransaction()", LOCK, "getRowsUpdated() of a bound update", "setAutoCommit(true)"));
        }

        @Override
        List<String> slowExport() {
            return List.of(
                    "beginTransaction()",
                    "getRowsUpdated() of a bound update",
                    "open cursor SELECT abs(n) FROM item_# ORDER BY id",
                    "read the rest of the cursor",
                    "commitTransaction()");
        }
    }
}
