package io.reactivelock.mysql;

import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.shared.internal.Resources;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.SqlValues;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Creates the missing tables and procedures of the scripts. It sends no DDL for an object that exists, so a start
 * stalls no running client and needs no right to create.
 */
final class MySqlSchema {
    /** The scripts, in their order. */
    private static final List<String> SCRIPTS = List.of(
            "reactive_lock.sql", "reactive_lock_permits.sql", "reactive_lock_notes.sql", "reactive_lock_revoke.sql");

    private static final Pattern CREATE = Pattern.compile(
            "^CREATE (?:TABLE|PROCEDURE) IF NOT EXISTS (\\w+).*?(?=^//)", Pattern.MULTILINE | Pattern.DOTALL);

    private static final String EXISTING = """
            SELECT CAST(table_name AS CHAR) FROM information_schema.tables
            WHERE table_schema = DATABASE() AND table_name LIKE 'reactive%'
            UNION ALL
            SELECT CAST(routine_name AS CHAR) FROM information_schema.routines
            WHERE routine_schema = DATABASE() AND routine_name LIKE 'reactive%'
            """;

    /** A procedure keeps the mode of its creation, and MariaDB's mode ORACLE has another syntax. */
    private static final String MODE = "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'";

    private static final List<Definition> DEFINITIONS =
            SCRIPTS.stream().flatMap(MySqlSchema::definitions).toList();

    private MySqlSchema() {}

    /** Uses a connection of its own, so that the mode does not reach the application. */
    static Mono<Void> create(ConnectionFactory pool, Duration replyTimeout) {
        return Mono.usingWhen(
                        Mono.fromSupplier(
                                () -> new MySqlConnections(pool, PooledConnections.unwrap(pool), replyTimeout)),
                        MySqlSchema::createMissing,
                        MySqlConnections::close)
                .onErrorStop();
    }

    private static Mono<Void> createMissing(MySqlConnections own) {
        MySqlCall<String> existing =
                MySqlCall.rows(NO_LOCK, EXISTING, List.of(), row -> SqlValues.value(row, 0, String.class));
        return own.dedicated()
                .flatMap(session -> own.onDedicated(session, statement(MODE))
                        .then(own.onDedicated(session, existing))
                        .flatMapMany(
                                names -> Flux.fromIterable(DEFINITIONS).filter(known -> !names.contains(known.name())))
                        .concatMap(missing -> own.onDedicated(
                                session, statement(missing.sql()).emptyOn(MySqlFailure::isDuplicateObject)))
                        .then());
    }

    private static MySqlCall<Long> statement(String sql) {
        return MySqlCall.count(NO_LOCK, sql, List.of());
    }

    /** Removes the comments, in which a driver could take a quote or a question mark for SQL. */
    private static Stream<Definition> definitions(String script) {
        String text = Resources.text(MySqlSchema.class.getResourceAsStream(script), script)
                .replaceAll("(--|#) .*", "");
        return CREATE.matcher(text).results().map(found -> new Definition(found.group(1), found.group()));
    }

    private record Definition(String name, String sql) {}
}
