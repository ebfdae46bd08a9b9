package io.reactivelock.generated.connections;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LogCapture;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.PostgresExtension;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** {@link Accepted#OPEN_AT_CLOSE} can undo writes that a pool would have committed, so it must not be silent. */
@Tag("full")
@Isolated("replaces the loggers")
class RollbackAtCloseTest {
    @RegisterExtension
    static final PostgresExtension SERVER = new PostgresExtension();

    private static final String WARNING = "the connection was closed with an open transaction";
    private static final String BEGIN = "execute BEGIN";
    private static final String WRITE = "execute INSERT INTO item_# VALUES (6, 6)";

    @RegisterExtension
    private final LogCapture log = new LogCapture(".ApplicationTransaction");

    @Test
    void warnsOnlyOfUndoneWritesOnJdbc() throws SQLException {
        assertWarnings("postgresql", JdbcCalls::vocabulary);
    }

    @Test
    void warnsOnlyOfUndoneWritesOnR2dbc() throws SQLException {
        assertWarnings("r2dbc-postgresql", R2dbcCalls::vocabulary);
    }

    private <S extends Side> void assertWarnings(String driver, Function<Tables, Vocabulary<S>> vocabularies)
            throws SQLException {
        try (Database database = Database.create(new Pair(Server.POSTGRESQL, driver));
                Tables tables = new Tables(database);
                Runner<S> runner = new Runner<>(tables, Wrapping.GUARD)) {
            Vocabulary<S> vocabulary = vocabularies.apply(tables);
            Function<List<String>, String> warnings = calls -> {
                log.reset();
                assertThat(runner.valid(vocabulary.sequence(calls)).breakdown).isNull();
                return log.getErrContent();
            };

            assertThat(warnings.apply(List.of(BEGIN, WRITE))).contains(WARNING);
            assertThat(warnings.apply(List.of(BEGIN, WRITE, "execute COMMIT"))).isEmpty();
            assertThat(warnings.apply(List.of(BEGIN, WRITE, "execute ROLLBACK")))
                    .isEmpty();
            assertThat(warnings.apply(List.of(WRITE, BEGIN, "execute SELECT n FROM item_# ORDER BY id")))
                    .isEmpty();
        }
    }
}
