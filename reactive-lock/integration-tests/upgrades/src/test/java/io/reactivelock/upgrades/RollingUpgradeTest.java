package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.ChildProcess;
import io.reactivelock.releases.Release;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.upgrades.application.MySqlApplication;
import io.reactivelock.upgrades.application.PausedHolder;
import io.reactivelock.upgrades.application.PostgresApplication;
import io.reactivelock.upgrades.application.SqlApplication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/** Upgrades from the previous release and rolls back, with real processes. Each start runs its version's scripts. */
@Tag("mixed")
@DisplayName("An instance of the previous release runs beside a new one, restarts, and can be rolled back to")
class RollingUpgradeTest {
    @RegisterExtension
    static final MySqlExtension MARIADB = MySqlExtension.of(MySqlFlavour.MARIADB);

    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.of(MySqlFlavour.MYSQL);

    @TempDir
    Path folder;

    private List<String> address;
    private String jdbcUrl;

    @Test
    void onPostgres() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            address = List.of(server.r2dbcUrl(), server.r2dbcUrl().replace("r2dbc:", ""));
            jdbcUrl = "jdbc:postgresql://%s:%d/%s?user=%s&password=%s"
                    .formatted(server.host(), server.port(), server.database(), server.username(), server.password());
            upgradesAndRollsBack(PostgresApplication.class, "reactive-lock-postgresql");
        }
    }

    @Test
    void onMariaDb() throws Exception {
        upgradesAndRollsBack(MARIADB.server().newDatabase());
    }

    @Test
    void onMySql() throws Exception {
        upgradesAndRollsBack(MYSQL.server().newDatabase());
    }

    private void upgradesAndRollsBack(MySqlDatabase database) throws Exception {
        address = List.of(database.r2dbcMariadbUrl(), database.vertxUri());
        jdbcUrl = database.jdbcUrl();
        upgradesAndRollsBack(MySqlApplication.class, "reactive-lock-mysql");
    }

    private void upgradesAndRollsBack(Class<? extends SqlApplication> type, String store) throws Exception {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE stock (amount INT)");
            statement.execute("INSERT INTO stock VALUES (1)");
            statement.execute("CREATE TABLE account (name VARCHAR(20) PRIMARY KEY)");
        }
        ApplicationBuild previous = ApplicationBuild.of(Release.newest(), type, new String[] {store}, folder);
        ApplicationBuild today = ApplicationBuild.ofToday(type, folder);
        count(previous);

        assertThat(pauseDuring(previous, "before the upgrade", () -> count(today)))
                .contains("rejected");
        count(previous, today);
        assertThat(pauseDuring(today, "beside a restart", () -> start(previous)))
                .contains("committed");
        assertThat(pauseDuring(today, "before the rollback", () -> count(previous)))
                .contains("rejected");
        assertThat(pauseDuring(previous, "after the rollback", () -> start(previous)))
                .contains("committed");

        assertThat(accounts()).containsExactlyInAnyOrder("beside a restart", "after the rollback");
    }

    private String start(ApplicationBuild build) {
        return ChildProcess.run(build.command("start", address));
    }

    private MixedRun count(ApplicationBuild... builds) throws Exception {
        MixedRun run = MixedRun.withOneLock(List.of(builds), address, newFolder());
        run.assertNoUpdateIsLost();
        run.assertTokensRise();
        return run;
    }

    /** Runs a step while a holder is paused before its commit, and returns the holder's output. */
    private String pauseDuring(ApplicationBuild build, String account, Callable<?> step) throws Exception {
        Path home = newFolder();
        Path paused = home.resolve(PausedHolder.PAUSED);
        CompletableFuture<String> holder = CompletableFuture.supplyAsync(() -> ChildProcess.run(
                build.java(PausedHolder.class, jdbcUrl, account).directory(home.toFile())));
        await(Mono.fromCallable(() -> Files.exists(paused) || holder.isDone())
                .filter(isReady -> isReady)
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
        assertThat(holder.getNow("paused")).isEqualTo("paused");
        try {
            step.call();
        } finally {
            Files.delete(paused);
        }
        return holder.get(PATIENCE.toSeconds(), SECONDS);
    }

    private List<String> accounts() throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT name FROM account")) {
            List<String> names = new ArrayList<>();
            while (rows.next()) {
                names.add(rows.getString(1));
            }
            return names;
        }
    }

    private Path newFolder() throws IOException {
        return Files.createTempDirectory(folder, "run");
    }
}
