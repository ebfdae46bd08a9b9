package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;

@Tag("nightly")
class MySqlServerTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.ofOnesOwn();

    @Test
    @DisplayName("the user of a new database reaches it with both R2DBC drivers, and has no right on another")
    void aNewDatabaseHasItsOwnUser() {
        MySqlDatabase database = MYSQL.server().newDatabase();
        MySqlDatabase other = MYSQL.server().newDatabase();

        assertThat(databaseAt(database.r2dbcMysqlUrl())).containsExactly(database.name());
        assertThat(databaseAt(database.r2dbcMariadbUrl())).containsExactly(database.name());
        assertThatThrownBy(() -> database.execute("CREATE TABLE " + other.name() + ".t (id INT)"))
                .hasMessageContaining("denied");
    }

    @Test
    @DisplayName("a killed server restarts with its options and its committed rows")
    void restartsWithItsOptionsAndRows() {
        try (MySqlServer server = MySqlServer.start("--max-connections=77")) {
            MySqlDatabase database = server.newDatabase();
            database.execute("CREATE TABLE t (id INT)", "INSERT INTO t VALUES (42)");

            server.kill();
            assertThatThrownBy(database::execute).isInstanceOf(IllegalStateException.class);
            server.restart();

            assertThat(database.execute("SELECT id FROM t", "SELECT @@max_connections"))
                    .containsExactly("42", "77");
            assertThat(databaseAt(database.r2dbcMysqlUrl())).containsExactly(database.name());
        }
    }

    @Test
    @DisplayName("a named server is used as it is, and cannot be killed")
    void aNamedServerCannotBeKilled() {
        MySqlServer shared = MYSQL.server();
        MySqlServer named = MySqlServer.named(shared.flavour(), shared.root().r2dbcMariadbUrl());

        assertThat(named.root()).isEqualTo(shared.root());
        assertThatThrownBy(named::kill).hasMessageContaining("must come from start()");
        assertThatThrownBy(() -> MySqlServer.named(shared.flavour(), "localhost"))
                .hasMessageContaining("must have the form");
    }

    private static List<String> databaseAt(String url) {
        return Flux.usingWhen(
                        ConnectionFactories.get(url).create(),
                        connection -> Flux.from(connection
                                        .createStatement("SELECT DATABASE()")
                                        .execute())
                                .flatMap(result -> result.map(row -> row.get(0, String.class))),
                        Connection::close)
                .collectList()
                .block(Duration.ofMinutes(2));
    }
}
