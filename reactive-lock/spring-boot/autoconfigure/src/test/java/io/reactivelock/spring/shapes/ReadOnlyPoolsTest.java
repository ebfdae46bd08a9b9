package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.shapes.TwoPools.READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.shapes.TwoPools.Access;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;

/** Only the server decides that a pool cannot write. (E23) */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class ReadOnlyPoolsTest {

    @AutoClose
    private final TwoPools application = new TwoPools();

    private final String sku = Site.newSku();

    private static Site shared(String key, boolean isMySql) {
        return isMySql ? Site.sharedOnMySql(key) : Site.shared(key);
    }

    @ParameterizedTest
    @CsvSource({
        "JDBC, FLAG, false, false",
        "JDBC, FLAG, true, false",
        "JDBC, FLAG, true, true",
        "R2DBC, SESSION, false, true"
    })
    void fencesTheWritesThatTheServerAccepts(Api api, Access access, boolean isMySql, boolean inTransaction) {
        Site main = shared("main", isMySql);
        application.start(api, main, main, access);
        String sale = main.ownSale("plain", sku);

        application.run(sku, inTransaction, null, sale);
        assertThatThrownBy(() -> application.run(sku, inTransaction, main, sale))
                .hasStackTraceContaining("is stale");

        assertThat(main.sold("plain", sku)).isOne();
    }

    /** The pool has no second connection on which the fence could advance again. */
    @Test
    void fencesAWriteAfterAReadInOneTransactionOfAFlaggedPool() {
        Site main = Site.shared("main");
        application.start(Api.JDBC, main, main, Access.FLAG);
        JdbcTemplate sql = new JdbcTemplate(application.jdbc.context().getBean("second", DataSource.class));
        ConnectionCallback<Boolean> sale = connection -> {
            connection.setReadOnly(false);
            connection.setAutoCommit(false);
            JdbcTemplate open = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
            open.execute(READ);
            open.execute(Site.sale("plain", sku));
            connection.commit();
            return true;
        };

        application.jdbc.sales().locked(sku, () -> sql.execute(sale));

        assertThat(main.sold("plain", sku)).isOne();
    }

    /** The flagged pool may lead to a replica that accepts writes, where an advance would break replication. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void advancesNoFenceForTheReadsOfAFlaggedPool(boolean isMySql) {
        Site other = shared("other", isMySql);
        application.start(
                Api.JDBC, shared("main", isMySql), other, Access.FLAG, "reactive-lock.fencing.lock-timeout=1s");

        assertThatThrownBy(() -> application.run(sku, false, null, READ)).hasStackTraceContaining("has not caught up");

        assertThat(other.number("SELECT count(*) FROM fencing_guard WHERE resource = 'item:" + sku + "'"))
                .isZero();
    }

    /** Nothing replicates the token here, so the copy stays outdated until the test copies the fence. */
    @ParameterizedTest
    @CsvSource({"JDBC, SESSION", "R2DBC, SESSION", "JDBC, ROUTED", "R2DBC, ROUTED"})
    @DisplayName("E24: a replica with the guard's schema must show the token, whatever its name and router")
    void waitsForAReplicaOfAnotherName(Api api, Access access) {
        Site copy = Site.create().withGuard();
        copy.execute("ALTER DATABASE " + copy.name() + " SET default_transaction_read_only = on");
        application.start(api, Site.shared("main"), copy, access, "reactive-lock.fencing.lock-timeout=1s");

        assertThatThrownBy(() -> application.run(sku, false, null, READ)).hasStackTraceContaining("has not caught up");

        copy.execute(
                "BEGIN READ WRITE; INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:%s', %d, md5('')); COMMIT"
                        .formatted(sku, 1L << 60));
        application.run(sku, false, null, READ);
    }

    @Test
    void fencesAFunctionThatWritesThroughAFlaggedPool() {
        Site main = Site.create().withGuard();
        main.execute("CREATE FUNCTION sell() RETURNS void LANGUAGE sql AS $$" + Site.sale("plain", sku) + "$$");
        application.start(Api.JDBC, main, main, Access.FLAG);

        assertThatThrownBy(() -> application.run(sku, false, main, "SELECT sell()"))
                .hasStackTraceContaining("is stale");

        assertThat(main.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"JDBC, false", "JDBC, true", "R2DBC, false", "R2DBC, true"})
    void rejectsOnlyTheWritesToAnUnfencedTargetOfACustomRouter(Api api, boolean isMySql) {
        Site bare = isMySql ? Site.create(MySqlServer.shared()) : Site.create();
        application.start(api, shared("main", isMySql), bare, Access.ROUTED);

        application.run(sku, true, null, READ);
        assertThatThrownBy(() -> application.run(sku, false, null, "TRUNCATE TABLE plain"))
                .hasStackTraceContaining("cannot protect a write to the pool 'second'");
    }

    @Test
    void beginsAHandWrittenTransactionReadOnlyOnAnUnfencedTarget() {
        application.start(Api.R2DBC, Site.shared("main"), Site.create(), Access.ROUTED);
        DatabaseClient sql =
                DatabaseClient.create(application.r2dbc.context().getBean("second", ConnectionFactory.class));
        Mono<Void> work = sql.inConnection(connection -> Mono.from(connection.beginTransaction())
                .thenMany(connection
                        .createStatement("SELECT * FROM plain FOR UPDATE")
                        .execute())
                .flatMap(Result::getRowsUpdated)
                .then());

        assertThatThrownBy(() -> application.r2dbc.sales().locked(sku, work).block(PATIENCE))
                .hasStackTraceContaining("in a read-only transaction");
    }

    /** A session that becomes writable stands for a failover to the primary. */
    @ParameterizedTest
    @CsvSource({"JDBC, FLAG, marked read-only", "JDBC, SESSION, read-only", "R2DBC, SESSION, read-only"})
    void rejectsOnlyTheWritesOfAUserWithoutPrivileges(Api api, Access access, String reason, CapturedOutput output) {
        Site main = Site.create().withGuard();
        main.execute(("CREATE USER %1$s PASSWORD 'secret'; GRANT SELECT ON fencing_guard TO %1$s;"
                        + " GRANT ALL ON plain TO %1$s")
                .formatted(main.name()));
        Site reader = new Site(main.host(), main.port(), main.name(), main.name(), "secret", false);
        application.start(api, main, reader, access);
        assertThat(output).contains("Not fenced: [second], because it is " + reason);
        application.setUp = "SET default_transaction_read_only = off";
        application.run(sku, false, null, application.setUp);

        main.execute("CREATE PROCEDURE report() LANGUAGE sql AS 'SELECT 1'");
        assertThatThrownBy(() -> application.run(sku, false, null, "CALL report()"))
                .hasStackTraceContaining("cannot protect a write to the pool 'second'");
        application.run(sku, false, null, "EXPLAIN ANALYZE " + READ);
        application.run(sku, false, null, "WITH one AS (SELECT 1 AS merge) SELECT * FROM one");
        for (String prefix : List.of("", "EXPLAIN ANALYZE ", "WITH one AS (SELECT 1) ", "SELECT 1; ")) {
            assertThatThrownBy(() -> application.run(sku, false, null, prefix + Site.sale("plain", sku)))
                    .hasStackTraceContaining("cannot protect a write to the pool 'second'");
        }

        assertThat(main.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"JDBC, false", "JDBC, true", "R2DBC, false", "R2DBC, true"})
    void acceptsAReadOnlySessionWithoutTheSchema(Api api, boolean isMySql) {
        Site bare = isMySql ? Site.create(MySqlServer.shared()) : Site.create();
        application.start(api, shared("main", isMySql), bare, Access.SESSION);

        application.run(sku, true, null, READ);
        assertThatThrownBy(() -> application.run(sku, true, null, bare.ownSale("plain", sku)))
                .rootCause()
                .hasMessageFindingMatch("read-only|READ ONLY");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    void requiresFencingOnceAStandbyIsPromoted(Api api) {
        try (PostgresServer server = PostgresServer.start()) {
            Site bare = Site.create(server);
            try (PostgresCopy standby = PostgresCopy.standby(server)) {
                assertFencedAfter(standby::promote, api, bare.onPort(standby.port()));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    void requiresFencingOnceAMySqlServerBecomesWritable(Api api) {
        try (MySqlServer server = MySqlServer.start()) {
            Site bare = Site.create(server);
            server.root().execute("SET GLOBAL read_only = 1");
            assertFencedAfter(() -> server.root().execute("SET GLOBAL read_only = 0"), api, bare);
        }
    }

    private void assertFencedAfter(Runnable promotion, Api api, Site replica) {
        application.start(api, shared("main", replica.isMySql()), replica, Access.DEFAULT);
        String sale = replica.ownSale("plain", sku);
        application.run(sku, false, null, READ);

        promotion.run();
        assertThatThrownBy(() -> application.run(sku, false, null, sale))
                .hasStackTraceContaining("cannot protect a write to the pool 'second'");
        JdbcFencingGuard.create(replica.driver()).createSchema();
        application.run(sku, false, null, sale);
        assertThatThrownBy(() -> application.run(sku, false, replica, sale)).hasStackTraceContaining("is stale");

        assertThat(replica.sold("plain", sku)).isOne();
    }
}
