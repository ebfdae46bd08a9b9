package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.reactivelock.speed.freecycle.Store;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.CommandLineOptions;

/** Runs JMH without the harness. {@code .ci/jmh} tests the packaged jar on embedded servers. */
@Tag("nightly")
class PlainJmhTest {
    @Test
    void runsTheWorkloadsOfTheReadme() throws Exception {
        String options = "LockedTransaction -p form=REACTOR,SPRING -wi 0 -i 1 -r 1ms -foe true";

        assertThat(new Runner(new CommandLineOptions(options.split(" "))).run())
                .hasSize(4)
                .allSatisfy(result ->
                        assertThat(result.getPrimaryResult().getScore()).isPositive());
    }

    @ParameterizedTest
    @EnumSource
    void timesAFreeLockInEachStore(Store store) throws Exception {
        missingServer(store).ifPresent(Assumptions::abort);

        assertThat(freeCycle("-p store=" + store).runSingle().getPrimaryResult().getScore())
                .isPositive();
    }

    @Test
    void rejectsACompetitorOutsideRedis() throws Exception {
        Runner runner = freeCycle("-p store=ETCD -p subject=REDISSON");

        assertThatExceptionOfType(RunnerException.class)
                .isThrownBy(runner::run)
                .withStackTraceContaining(BenchmarkException.class.getName() + ": REDISSON runs only on REDIS");
    }

    @Test
    void usesAGivenServerAndLeavesItsDataAlone() throws Exception {
        try (PostgresServer server = PostgresServer.start();
                Connection connection = DriverManager.getConnection(
                        "jdbc:postgresql://" + server.host() + ":" + server.port() + "/postgres",
                        server.username(),
                        "");
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE account AS SELECT txid_current() AS created_by");
            String options = "FencedWrite.connections1Delayed -p form=FENCED -wi 0 -i 1 -r 1ms -foe true -jvmArgs -D"
                    + PostgresServer.PROPERTY + "=" + server.r2dbcUrl();

            double score = new Runner(new CommandLineOptions(options.split(" ")))
                    .runSingle()
                    .getPrimaryResult()
                    .getScore();

            assertThat(score).as("writes per second with a delay of 1 ms").isStrictlyBetween(0.0, 1_000.0);
            ResultSet row = sql.executeQuery("SELECT txid_current() - created_by,"
                    + " (SELECT count(*) FROM pg_database WHERE NOT datistemplate) FROM account");
            assertThat(row.next()).isTrue();
            assertThat(row.getLong(1)).as("transactions on this server").isGreaterThan(100);
            assertThat(row.getLong(2)).as("databases").isOne();
        }
    }

    private static Runner freeCycle(String parameters) throws Exception {
        String options = "FreeCycle.inFlight1$ -wi 0 -i 1 -r 1ms -foe true " + parameters;
        return new Runner(new CommandLineOptions(options.split(" ")));
    }

    private static Optional<String> missingServer(Store store) {
        return switch (store) {
            case MYSQL, MYSQL_JDBC -> MySqlFlavour.MYSQL.missingExecutable();
            case MARIADB, MARIADB_JDBC -> MySqlFlavour.MARIADB.missingExecutable();
            case ETCD -> EtcdServer.missingExecutable();
            case KUBERNETES -> KubernetesServer.missing();
            case MONGODB -> MongoReplicaSet.missing();
            case REDIS, QUORUM, POSTGRESQL, POSTGRESQL_JDBC, ZOOKEEPER, HAZELCAST -> Optional.empty();
        };
    }
}
