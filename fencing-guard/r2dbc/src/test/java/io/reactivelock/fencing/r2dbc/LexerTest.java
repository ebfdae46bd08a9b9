package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.internal.postgresql.SentSql;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the guard's SQL lexer with the server's. Both must find the same parameters, because the guard numbers the
 * fence's parameters after the user's.
 */
@Tag("full")
class LexerTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    /** White space and comments between two parts of a statement. A $7 in a comment is no parameter. */
    private static final List<String> BETWEEN = List.of(
            " ",
            "\t",
            "\n",
            "\r",
            "\f",
            " -- $7\n",
            " -- $7\r",
            " -- $7\r\n",
            " -- '$7\n",
            "/* $7 */",
            "/* /* $7 */ $7 */",
            "/* ' */",
            "/*/ $7 */",
            "/**//***/",
            "/* -- */",
            " -- /*\n",
            "/*\r*/");

    /** SQL values. A $7 in quotes is no parameter. */
    private static final List<String> VALUES = List.of(
            "'$7'",
            "'it''s $7'",
            "''",
            "E'\\'$7'",
            "e'\\\\'",
            "E'$7\\\\\\''",
            "'a\\b$7'",
            "'$7\\\\'",
            "U&'$7'",
            "u&'\\0061$7'",
            "$$ $7 $$",
            "$$'$$",
            "$a$ $7 $$ $b$ $a$",
            "$a_1$ $a$ $7 $a_1$",
            "$\u00e9$ $7 $\u00e9$",
            "'a'\n'$7'",
            "'a'\r'$7'",
            "B'1'::text",
            "X'1F'::text",
            "N'$7'",
            "'/* $7'",
            "'-- $7'",
            "\"op\"",
            "log.\"op\"",
            "\"log\".op",
            "(('$7'))",
            "$1",
            "$3",
            "($2 || '$7')",
            "$1::text || $2",
            "'$7'||$1",
            "op||$2||op");

    private static Connection connection;

    /** Connects through JDBC, which passes {@code $1} on unchanged. */
    @BeforeAll
    static void connect() throws SQLException {
        PostgresServer server = POSTGRES.server();
        connection = DriverManager.getConnection(
                "jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database()
                        + "?preferQueryMode=simple&currentSchema="
                        + Database.create(server).schema(),
                server.username(),
                server.password());
    }

    @AfterAll
    static void close() throws SQLException {
        connection.close();
    }

    static Stream<String> statements() {
        Stream<String> separated = BETWEEN.stream()
                .flatMap(space -> Stream.of(
                        "UPDATE log SET op = $2::text" + space + "WHERE resource = $1::text" + space,
                        "INSERT" + space + "INTO log (op)" + space + "VALUES ($1" + space + ")"));
        Stream<String> valued = VALUES.stream()
                .flatMap(value -> Stream.of(
                        "UPDATE log SET op = " + value + " WHERE resource = $1::text || $2::text || $3::text",
                        "DELETE FROM log WHERE resource = $1::text || $2::text || $3::text AND op = " + value
                                + "-- $7"));
        return Stream.concat(separated, valued);
    }

    @ParameterizedTest
    @MethodSource("statements")
    void findsTheSameHighestParameterAsTheServer(String sql) throws SQLException { // E5
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute("PREPARE asked AS " + sql);
            try (ResultSet asked =
                    statement.executeQuery("SELECT cardinality(parameter_types) FROM pg_prepared_statements")) {
                assertThat(asked.next()).isTrue();
                assertThat(SentSql.update(sql).first()).isEqualTo(asked.getInt(1));
            } finally {
                statement.execute("DEALLOCATE ALL");
            }
        }
    }

    /** Each statement has an unbalanced quote, comment or parenthesis. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE log SET op = '$7",
                "UPDATE log SET op = E'$7\\'",
                "UPDATE log SET op = $a$ $7 $b$",
                "UPDATE log SET op = \"op",
                "UPDATE log SET op = '' /* $7",
                "UPDATE log SET op = (''",
                "UPDATE log SET op = '')",
            })
    void rejectsSqlThatTheServerCannotParse(String sql) throws SQLException { // E5
        assertThatThrownBy(() -> SentSql.update(sql)).isInstanceOf(IllegalArgumentException.class);
        try (Statement statement = connection.createStatement()) {
            assertThatThrownBy(() -> statement.execute("PREPARE asked AS " + sql))
                    .isInstanceOf(SQLException.class);
        }
    }
}
