package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.command.Scene.OBEDIENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.command.Installation.Started;
import io.reactivelock.command.store.Address;
import io.reactivelock.command.store.Drivers;
import io.reactivelock.command.store.OpenStore;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoServer;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisCluster;
import io.reactivelock.testservers.RedisSentinel;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux lets rlock find every process")
@DisplayName("rlock run, on each store and guard")
class StoresTest {
    @AutoClose
    private static Installation installation;

    @AutoClose
    private final Scene scene;

    StoresTest(@TempDir Path folder) {
        scene = new Scene(folder);
    }

    @BeforeAll
    static void install(@TempDir Path home) throws IOException {
        installation = new Installation(home);
    }

    private static Started rlock(Map<String, String> variables, List<String> words) throws IOException {
        return installation.start(
                variables,
                Stream.concat(Stream.of(installation.launcher.toString()), words.stream())
                        .toList());
    }

    private void excludesOn(String store, String fence) throws IOException {
        Started first = rlock(Map.of("RLOCK_STORE", store, "RLOCK_FENCE", fence), scene.run(OBEDIENT));
        waitUntil(
                "the start",
                () -> !scene.lines("started").isEmpty() || !first.process().isAlive());
        assertThat(first.err()).isEmpty();

        assertThat(Call.run(store, scene.run("true", "-n")).code()).isEqualTo(75);

        scene.stop();
        assertThat(first.code()).isZero();
        assertThat(first.out() + first.err()).isEmpty();
        assertThat(Call.run(store, scene.run("true", "-n")).code()).isZero();
    }

    @Test
    @ExtendWith(EtcdExtension.class)
    void runsJobsOnEtcd() throws IOException {
        excludesOn(EtcdServer.shared().uri().replaceFirst("http", "etcd"), "");
    }

    @Test
    void runsJobsOnZooKeeper() throws IOException {
        excludesOn("zookeeper://" + ZooKeeperEnsemble.shared().connectString(), "");
    }

    @Test
    @ExtendWith(KubernetesExtension.class)
    void runsJobsOnKubernetes() throws IOException {
        KubernetesServer server = KubernetesServer.shared();
        excludesOn(kubernetesUrl(server, server.newNamespace()), "");
    }

    /** The pod is a folder and variables of the test's own. */
    @Test
    @ExtendWith(KubernetesExtension.class)
    void runsAJobInAPodThatAnOperatorListsAndRevokes(@TempDir Path account) throws IOException {
        KubernetesServer server = KubernetesServer.shared();
        String namespace = server.newNamespace();
        Files.copy(server.caFile(), account.resolve("ca.crt"));
        Files.copy(server.tokenFile(), account.resolve("token"));
        Files.writeString(account.resolve("namespace"), namespace);
        Map<String, String> pod = Map.of(
                "RLOCK_STORE",
                "kubernetes://in-cluster?serviceAccount=" + account,
                "KUBERNETES_SERVICE_HOST",
                "127.0.0.1",
                "KUBERNETES_SERVICE_PORT",
                Integer.toString(server.port()));
        Map<String, String> operator = Map.of("RLOCK_STORE", kubernetesUrl(server, namespace));

        Started job = rlock(pod, scene.run(OBEDIENT, "--lease", "1h"));
        scene.awaitStart();
        Call list = Call.main(operator, List.of("ls"));
        assertThat(list.code()).as(list.err()).isZero();
        assertThat(list.out()).contains(scene.name);
        Call revoke = Call.main(operator, List.of("revoke", "--yes", "--now", "--reason", "a test", scene.name));
        assertThat(revoke.code()).as(revoke.err()).isZero();
        scene.stop();

        assertThat(job.code()).isEqualTo(76);
    }

    private static String kubernetesUrl(KubernetesServer server, String namespace) {
        return "kubernetes://127.0.0.1:" + server.port() + "/" + namespace + "?sslrootcert=" + server.caFile()
                + "&tokenFile=" + server.tokenFile();
    }

    @Test
    @ExtendWith(MongoExtension.class)
    void runsJobsOnMongoDb() throws IOException {
        excludesOn(MongoServer.shared().connectionString(), "");
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("O4: creates the tables of MySQL and MariaDB, excludes there, and fences a revoked job off")
    void runsAndFencesJobsOnMySql(MySqlFlavour flavour) throws IOException {
        flavour.missing().ifPresent(Assumptions::abort);
        MySqlDatabase database = MySqlServer.shared(flavour).newDatabase();
        String url = (flavour == MySqlFlavour.MYSQL ? database.r2dbcMysqlUrl() : database.r2dbcMariadbUrl())
                .replaceFirst("r2dbc:(.*)\\?.*", "$1");
        Map<String, String> variables = Map.of("RLOCK_STORE", url, "RLOCK_FENCE", url);
        Call early = Call.main(variables, scene.run("true"));
        assertThat(early.code()).isEqualTo(69);
        assertThat(early.err()).contains("rlock init");
        Call init = Call.main(variables, List.of("init"));
        assertThat(init.code()).as(init.err()).isZero();

        Started job = rlock(variables, scene.run("echo $LOCK_TOKEN >token; " + OBEDIENT, "--lease", "1h"));
        scene.awaitStart();
        assertThat(Call.main(variables, scene.run("true", "-n")).code()).isEqualTo(75);
        Call list = Call.main(variables, List.of("ls"));
        assertThat(list.code()).as(list.err()).isZero();
        assertThat(list.out()).contains(scene.name);
        OpenStore<FencingGuard> guard = Drivers.guard(Address.parse(url, "the test"));
        FencingToken token = guard.value().highestToken(scene.name).block(PATIENCE);
        assertThat(scene.lines("token")).containsExactly(Long.toString(token.value()));
        Call revoke = Call.main(variables, List.of("revoke", "--yes", "--now", "--reason", "a test", scene.name));
        assertThat(revoke.code()).as(revoke.err()).isZero();

        assertThatThrownBy(() -> guard.value().advance(scene.name, token).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        guard.close().block(PATIENCE);
        scene.stop();
        assertThat(job.code()).isEqualTo(76);
        assertThat(Call.main(variables, scene.run("true", "-n")).code()).isZero();
    }

    @Test
    void runsJobsOnRedisSentinel() throws IOException {
        try (RedisSentinel sentinel = RedisSentinel.start()) {
            excludesOn(sentinel.uri(), sentinel.uri());
        }
    }

    @Test
    void runsJobsOnRedisCluster() throws IOException {
        try (RedisCluster cluster = RedisCluster.start()) {
            String url = cluster.uri(0).replaceFirst("redis", "redis-cluster") + ","
                    + cluster.nodes().get(1).host() + ":" + cluster.port(1);
            excludesOn(url, url);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--keep=2s", "--permits=2/2"})
    @DisplayName("D4: gets a token above a fence that is ahead of the store, also with --keep or all permits")
    void getsATokenAboveAHigherFence(String option) {
        String redis = RedisServer.shared().uri();
        long high = Long.MAX_VALUE / 4;
        OpenStore<FencingGuard> guard = Drivers.guard(Address.parse(redis, "the test"));
        guard.value()
                .advance(scene.name, new FencingToken(high, new Holder(1, 1), scene.name))
                .block(PATIENCE);

        Call call = Call.run(scene.run("echo $LOCK_TOKEN >token", "-n", option, "--fence", redis));

        assertThat(call.code()).as(call.err()).isZero();
        assertThat(Long.parseLong(scene.lines("token").get(0)))
                .isGreaterThan(high)
                .isEqualTo(
                        guard.value().highestToken(scene.name).block(PATIENCE).value());
        guard.close().block(PATIENCE);
    }

    /** Needs {@code psql} in {@code /usr/bin}. */
    @Test
    @DisplayName("O4: runs the manual's nightly job on PostgreSQL, and refuses its write after a revocation")
    void refusesTheWriteOfARevokedScript() throws IOException {
        String page = Files.readString(Path.of("../../docs/rlock.md"));
        int start = page.indexOf("#!/bin/sh");
        Files.writeString(scene.folder.resolve("fees"), page.substring(start, page.indexOf("```", start)));
        try (PostgresServer server = PostgresServer.start()) {
            String url = server.r2dbcUrl().replaceFirst("r2dbc:", "");
            Map<String, String> variables = Map.of("DATABASE_URL", url, "RLOCK_STORE", url, "RLOCK_FENCE", url);
            psql(url, "CREATE TABLE account AS SELECT 100 AS balance");
            Call early = Call.main(variables, scene.run("sh fees"));
            assertThat(early.code()).isEqualTo(69);
            assertThat(early.err()).contains("rlock init");
            assertThat(Call.main(variables, List.of("init")).code()).isZero();

            // The long lease keeps rlock from noticing the revocation, so only the fence can stop the second write.
            String script = "sh fees; echo $? >>codes; " + OBEDIENT + "; sh fees; echo $? >>codes";
            Started job = rlock(variables, scene.run(script, "--lease", "1h"));
            scene.awaitStart();
            Call revoke = Call.main(variables, List.of("revoke", "--yes", "--now", "--reason", "a test", scene.name));
            assertThat(revoke.code()).as(revoke.err()).isZero();
            scene.stop();

            assertThat(job.code()).isEqualTo(76);
            assertThat(scene.lines("codes")).as(job.err()).containsExactly("0", "3");
            assertThat(psql(url, "SELECT balance FROM account")).isEqualTo("99");
        }
    }

    private static String psql(String url, String sql) throws IOException {
        Started psql = installation.start(Map.of(), List.of("psql", "-XqAt", "-c", sql, url));
        assertThat(psql.code()).as(psql.err()).isZero();
        return psql.out().strip();
    }
}
