package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.upgrades.application.SqlApplication;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import liquibase.Scope;
import liquibase.command.CommandScope;
import liquibase.command.core.UpdateCommandStep;
import liquibase.command.core.helpers.DbUrlConnectionArgumentsCommandStep;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.DirectoryResourceAccessor;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import reactor.core.publisher.Mono;

/** Runs the scripts of the locks and of the guard with the tools that the manual names. */
abstract class MigrationToolsContract {
    private final String sqlFileAttributes;
    private final List<String> resources;
    private final List<Path> scripts = new ArrayList<>();

    @TempDir
    private Path folder;

    MigrationToolsContract(String sqlFileAttributes, String... resources) {
        this.sqlFileAttributes = sqlFileAttributes;
        this.resources = List.of(resources);
    }

    /** Returns the address of a database that is empty at the start of each test. */
    abstract String jdbcUrl();

    abstract SqlApplication open();

    /** Returns a text for each table and routine. */
    abstract List<String> definitions() throws SQLException;

    /** Switches to an empty database. */
    abstract void reset() throws SQLException;

    @BeforeEach
    void copyScripts() throws IOException, SQLException {
        reset();
        for (String resource : resources) {
            Path script = folder.resolve("R__" + Path.of(resource).getFileName());
            try (InputStream sql = getClass().getResourceAsStream("/io/reactivelock/" + resource)) {
                Files.copy(Objects.requireNonNull(sql, resource), script);
            }
            scripts.add(script);
        }
    }

    @Test
    void flywayRunsTheScripts() throws SQLException {
        Flyway flyway = Flyway.configure()
                .dataSource(jdbcUrl(), null, null)
                .baselineOnMigrate(true)
                .locations("filesystem:" + folder)
                .load();

        assertThat(flyway.migrate().migrationsExecuted).isEqualTo(scripts.size());

        assertInstalled();
    }

    @Test
    @ResourceLock("liquibase") // its scopes are shared between threads
    void liquibaseRunsTheScripts() throws Exception {
        String changeSets = scripts.stream()
                .map(script -> "<changeSet id='%1$s' author='shop' runOnChange='true'><sqlFile path='%1$s' %2$s/>"
                                .formatted(script.getFileName(), sqlFileAttributes)
                        + "</changeSet>")
                .collect(Collectors.joining());
        Files.writeString(folder.resolve("changes.xml"), """
                <databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog
                        http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd">
                  %s
                </databaseChangeLog>
                """.formatted(changeSets));
        try (Connection connection = DriverManager.getConnection(jdbcUrl())) {
            var jdbc = DatabaseFactory.getInstance().findCorrectDatabaseImplementation(new JdbcConnection(connection));
            Map<String, Object> scope = Map.of(
                    Scope.Attr.resourceAccessor.name(),
                    new DirectoryResourceAccessor(folder),
                    "liquibase.analytics.enabled",
                    false);
            Scope.child(scope, () -> {
                new CommandScope(UpdateCommandStep.COMMAND_NAME)
                        .addArgumentValue(DbUrlConnectionArgumentsCommandStep.DATABASE_ARG, jdbc)
                        .addArgumentValue(UpdateCommandStep.CHANGELOG_FILE_ARG, "changes.xml")
                        .execute();
            });
        }

        assertInstalled();
    }

    /** Passes each script to the standard input of a command. */
    final void assertRunsTheScripts(String... client) throws Exception {
        Path output = folder.resolve("output.txt");
        for (Path script : scripts) {
            Process process;
            try {
                process = new ProcessBuilder(client)
                        .redirectInput(script.toFile())
                        .redirectOutput(output.toFile())
                        .redirectErrorStream(true)
                        .start();
            } catch (IOException e) {
                String reason = "Skipped: the client of the database is not installed: " + e.getMessage();
                System.out.println(reason);
                Assumptions.abort(reason);
                return;
            }
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        }

        assertInstalled();
    }

    private void assertInstalled() throws SQLException {
        try (SqlApplication today = open()) {
            LockClient locks = LockClient.create(today.backend());
            await(today.guard().verifySchema());
            for (LockRequest request :
                    List.of(LockRequest.of("a"), LockRequest.of("b").permits(1, 2))) {
                Mono<String> held = locks.withLock(request, lease -> Mono.just("held"));
                assertThat(await(held)).isEqualTo("held");
            }
            await(today.guard()
                    .withLock(
                            locks,
                            LockRequest.of("a"),
                            lease -> today.guard().write(connection -> Mono.just("written"))));
            await(locks.close());
        }
        List<String> migrated = definitions();
        reset();
        try (SqlApplication today = open()) {
            today.createSchema();
        }
        assertThat(definitions())
                .isNotEmpty()
                .filteredOn(created -> !created.startsWith("fencing_guard_slot") && !migrated.contains(created))
                .as("the objects of createSchema() that the migration lacks")
                .isEmpty();
    }
}
