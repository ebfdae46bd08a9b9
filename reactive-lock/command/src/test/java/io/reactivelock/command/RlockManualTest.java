package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.command.Scene.PATIENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.command.Installation.Started;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the manual's lines of {@code rlock} in a shell. Only their addresses and folders are replaced. The tests take the
 * place of cron, systemd and Kubernetes, and each program of the user only notes its call.
 */
@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux lets rlock find every process")
class RlockManualTest {
    private static Installation installation;

    /** The lock names of the manual need a store of their own. */
    private static RedisServer redis;

    private static RedisLockBackend backend;
    private static LockClient locks;

    private final Path folder;

    RlockManualTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        for (String program : List.of("pg_dump", "nightly", "scheduler")) {
            save(program, "#!/bin/sh\necho \"$LOCK_NAME\" \"$@\" >>calls");
        }
        save("store", redis.uri());
    }

    @BeforeAll
    static void start(@TempDir Path home) throws IOException {
        installation = new Installation(home);
        redis = RedisServer.start();
        backend = RedisLockBackend.create(redis.uri());
        locks = LockClient.create(backend);
    }

    @AfterAll
    static void stop() {
        installation.close();
        locks.close().block(PATIENCE);
        redis.close();
    }

    @Test
    void theBackupRunsUnderItsLock() throws IOException {
        run(ManualCommand.RLOCK_BACKUP.text(), "");

        assertThat(folder.resolve("calls")).hasContent("job:backup --file=shop.sql shop");
    }

    @Test
    void theCronLineRunsOnTheStoreWithTheShortestLeases() throws IOException {
        save("store", "zookeeper://" + ZooKeeperEnsemble.shared().connectString());

        run("set -a\n" + ManualCommand.RLOCK_CRON.text().replaceFirst("(?m)^(\\S+ ){5} ", ""), "");

        assertThat(folder.resolve("calls")).hasContent("job:nightly");
    }

    @Test
    void theCronJobSkipsAHeldLockInSilence() throws IOException {
        String line = "RLOCK_STORE=@store rlock "
                + find("args: \\[(.*)]", ManualCommand.RLOCK_CRON_JOB).replace(",", "");
        Lease rival = hold("job:nightly");

        assertThat(run(line, "").err()).isEmpty();
        assertThat(folder.resolve("calls")).doesNotExist();
        rival.release().block(PATIENCE);
        run(line, "");

        assertThat(folder.resolve("calls")).hasContent("job:nightly");
    }

    @Test
    void theServiceStartsItsProgram() throws IOException {
        String variables = find("Environment=(.*)", ManualCommand.RLOCK_SERVICE).replaceAll("%[dC]", ".");
        // Building the class archive would double the time.
        run(variables + " RLOCK_CACHE=off " + find("ExecStart=(.*)", ManualCommand.RLOCK_SERVICE), "");

        assertThat(folder.resolve("calls")).hasContent("service:scheduler --foreground");
    }

    @Test
    void theScriptWritesToPlainAndEnforcedTables() throws IOException {
        Psql shop = Psql.inNewDatabase(PostgresServer.shared());
        shop.run("CREATE TABLE account AS SELECT 100 AS balance");
        save("fees", ManualCommand.RLOCK_FEES_SCRIPT.text());

        run(ManualCommand.RLOCK_FEES.text(), shop.url());
        shop.run("SELECT fencing_guard_enforce('account', $$'job:enforced'$$)");
        run(ManualCommand.RLOCK_FEES.text().replace("job:fees", "job:enforced"), shop.url());

        assertThat(shop.run("SELECT balance FROM account")).isEqualTo("98");
    }

    @Test
    void anOperatorFindsAndFreesAStuckLock() throws IOException {
        String name = "invoice:monthly-run";
        Psql shop = Psql.inNewDatabase(PostgresServer.shared());
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(shop.factory(), PATIENT);
        Lease stuck = hold(name);
        guard.createSchema().then(guard.advance(name, stuck.token())).block(PATIENCE);
        LockClient other = LockClient.create(RedisLockBackend.create(redis.uri()));
        CompletableFuture<Lease> next = other.acquire(request(name)).toFuture();
        waitUntil(
                "the waiter",
                () -> LockOperations.create(backend)
                        .inspect(name)
                        .filter(lock -> lock.waiting() > 0)
                        .blockOptional(PATIENCE)
                        .isPresent());

        String revoke = ManualCommand.RLOCK_REVOKE.text().strip() + " --now"; // the lease would last an hour
        Started session = run(ManualCommand.RLOCK_INSPECT.text() + "echo yes | " + revoke, shop.url());

        assertThat(session.out()).contains(name, String.valueOf(stuck.token().value()));
        assertThat(next.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join().isValid())
                .isTrue();
        assertThat(guard.highestToken(name).block(PATIENCE).holder()).isEqualTo(R2dbcFencingGuard.NOBODY);
        other.close().block(PATIENCE);
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(Duration.ofHours(1));
    }

    private static Lease hold(String name) {
        return locks.acquire(request(name)).block(PATIENCE);
    }

    private static String find(String regex, ManualCommand command) {
        return Pattern.compile(regex)
                .matcher(command.text())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private void save(String name, String text) throws IOException {
        assertThat(Files.writeString(folder.resolve(name), text).toFile().setExecutable(true))
                .isTrue();
    }

    private Started run(String lines, String database) throws IOException {
        String local = lines.replaceAll("redis://\\S+", redis.uri())
                .replaceAll("postgresql://\\S+", database)
                .replace("/usr/local/bin/", "")
                .replaceAll("/opt/shop|/etc/rlock", folder.toString());
        Started shell = installation.start(
                Map.of("PATH", folder + ":" + installation.launcher.getParent() + ":/usr/bin:/bin"),
                List.of("sh", "-ec", "cd \"$0\"\n" + local, folder.toString()));
        assertThat(shell.code()).as("%s%n%s", local, shell.err()).isZero();
        return shell;
    }
}
