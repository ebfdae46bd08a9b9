package io.reactivelock.mysql;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import io.reactivelock.sql.internal.MySqlAddress;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The session that a KILL of the library can reach. */
@Tag("full")
class MySqlAddressTest {
    /** The form that ProxySQL answers itself, for the session with that id of its own. */
    private static final String INTERCEPTED = "(?i)KILL\\s+(CONNECTION |QUERY |)\\s*\\d+\\s*";

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Test
    @DisplayName("G12: a KILL spares the same id on another node, after a restart, and in a proxy")
    void killsOnlyItsSession() throws SQLException {
        MySqlDatabase database = MYSQL.server().newDatabase();
        try (Connection session = database.connect();
                Statement statement = session.createStatement();
                ResultSet row = statement.executeQuery("SELECT " + MySqlAddress.SQL)) {
            row.next();
            MySqlAddress own = MySqlAddress.parse(row.getString(1));
            MySqlAddress otherNode = new MySqlAddress(own.session(), own.started(), "1 other' OR '1");
            MySqlAddress beforeRestart = new MySqlAddress(own.session(), own.started() - 86_400 * 365, own.server());

            for (MySqlAddress stranger : List.of(otherNode, beforeRestart)) {
                assertThatRuntimeException().isThrownBy(() -> database.execute(stranger.kill("CONNECTION")));
            }
            assertThat(session.isValid(0)).isTrue();

            assertThat(own.kill("QUERY")).doesNotMatch(INTERCEPTED);
            database.execute(own.kill("CONNECTION"));
            waitUntil(
                    "the session has ended",
                    () -> database.execute("SELECT id FROM information_schema.processlist WHERE id = " + own.session())
                            .isEmpty());
        }
    }
}
