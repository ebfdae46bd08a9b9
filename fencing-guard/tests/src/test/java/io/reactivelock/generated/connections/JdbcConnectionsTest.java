package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.Vocabulary.LOCK;
import static io.reactivelock.generated.connections.Vocabulary.TAKEOVER;

import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contract on each JDBC driver. */
class JdbcConnectionsTest {
    @Nested
    class OnPostgres extends OnDriver {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(new Pair(Server.POSTGRESQL, "postgresql"));
        }
    }

    @Nested
    @Tag("full")
    class OnMariaDb extends OnDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(new Pair(Server.MARIADB, "mariadb-java-client"));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OnDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(new Pair(Server.MYSQL, "mysql-connector-j"));
        }
    }

    abstract static class OnDriver extends ConnectionContract<JdbcSide> {
        OnDriver(Pair pair) {
            super(pair, JdbcCalls::vocabulary);
        }

        @Override
        List<List<String>> rareSequences() {
            return List.of(
                    List.of("setAutoCommit(false)", "prepareCall {? = call bump_#()}", "commit()"),
                    List.of("setAutoCommit(false)", "describe a prepared query", "executeUpdate with parameters"),
                    List.of("executeUpdate with parameters", "rollback()", "setSavepoint()"),
                    List.of(
                            "unwrap()",
                            "setAutoCommit(false)",
                            "execute an update on the unwrapped connection",
                            "executeUpdate with parameters"),
                    List.of(
                            "open cursor SELECT abs(n) FROM item_# ORDER BY id",
                            "executeUpdate without its parameters"),
                    List.of("setReadOnly(true)", "execute START TRANSACTION READ ONLY"),
                    List.of("execute BEGIN", "setAutoCommit(false)", "execute CALL commits_#()", "rollback()"),
                    List.of("execute CALL fails_halfway_#()", "execute ROLLBACK"),
                    List.of("execute CALL handles_#()", "execute CALL chooses_level_#()"),
                    List.of("cancel execute CALL pauses_halfway_#()", "execute ROLLBACK"),
                    List.of("cancel execute CALL pauses_#()", TAKEOVER),
                    List.of("cross the locks of a prepared batch"),
                    List.of(
                            "open cursor SELECT n FROM item_# ORDER BY id FOR UPDATE",
                            "execute INSERT INTO item_# VALUES (7, 7), (1, 1)",
                            "cross the locks of a prepared batch"),
                    List.of("cross the locks of execute UPDATE item_# SET n = n + meet(id) WHERE {inOrder}"),
                    List.of("execute BEGIN", "cross the locks of a prepared batch", "executeUpdate with parameters"),
                    List.of("execute {first}; BEGIN; {second}; {fail}; COMMIT", "execute ROLLBACK"),
                    List.of("getGeneratedKeys() before and after a migration"),
                    List.of("execute COMMIT AND CHAIN", LOCK, "executeUpdate with parameters", "execute ROLLBACK"),
                    List.of("execute BEGIN", LOCK, "isValid()", "executeUpdate with parameters"),
                    List.of("execute BEGIN", "executeUpdate with parameters", LOCK));
        }

        @Override
        List<String> slowExport() {
            return List.of(
                    "setAutoCommit(false)",
                    "executeUpdate with parameters",
                    "open cursor SELECT abs(n) FROM item_# ORDER BY id",
                    "read the rest of the cursor",
                    "commit()");
        }
    }
}
