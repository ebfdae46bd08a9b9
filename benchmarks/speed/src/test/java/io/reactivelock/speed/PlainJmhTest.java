package io.reactivelock.speed;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.runner.Runner;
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
}
