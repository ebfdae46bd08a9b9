package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.asyncer.r2dbc.mysql.OtherMetadata;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.ConnectionMetadata;
import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import io.reactivelock.sql.internal.DedicatedConnection;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.lang.reflect.Proxy;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** Wrappers that hide their driver. The backends and guards test visible drivers, on real servers. */
@ChangesJvm("replaces the loggers")
class HiddenPartTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final ReplyTimeouts timeouts = new ReplyTimeouts(PATIENCE);

    /** Each test has its own class of a wrapper, because a warning appears once for each class. */
    private final ClassLoader loader = new ClassLoader(getClass().getClassLoader()) {};

    @Test
    void abortWarnsOfAHiddenSocket() { // A14
        assertWarnsOnce(
                "hides its socket",
                () -> PooledConnections.abort(connection(), timeouts).block(PATIENCE));
    }

    @Test
    void aSilentDedicatedConnectionWarnsOfAHiddenSocket() { // A14
        DedicatedConnection dedicated =
                new DedicatedConnection(factory("PostgreSQL"), timeouts, error -> false, closed -> Mono.empty());

        assertWarnsOnce(
                "hides its socket",
                () -> assertThatThrownBy(() -> dedicated
                                .send(connection(), Mono.error(new TimeoutException()))
                                .block(PATIENCE))
                        .hasCauseInstanceOf(TimeoutException.class));
    }

    @Test
    void anInterruptWarnsOfAHiddenDriver() { // G12
        assertWarnsOnce(
                "hides its cancel request",
                () -> PostgresDrivers.cancelRequest(connection()).block(PATIENCE));
    }

    @Test
    void warnsOfAHiddenProcessIdAndOfHiddenReconnects() {
        assertWarnsOnce(
                "hides the id of its session",
                () -> assertThat(R2dbcDrivers.handshakeSessionId(connection())).isNegative());
        assertWarnsOnce(
                "hides whether it reconnects",
                () -> assertThat(R2dbcDrivers.keepsSession(connection())).isFalse());
    }

    @Test
    void warnsOfEachPartThatAJdbcWrapperHides() {
        java.sql.Connection hiding = jdbc("MySQL Connector/J", "jdbc:mysql://host/shop");

        assertWarnsOnce(
                "hides its socket", () -> assertThat(JdbcSocket.of(hiding)).isEmpty());
        assertWarnsOnce(
                "hides the id of its session",
                () -> assertThat(JdbcDrivers.handshakeSessionId(hiding)).isNegative());
        assertWarnsOnce(
                "hides whether it reconnects",
                () -> assertThat(JdbcDrivers.keepsSession(hiding)).isFalse());
        assertWarnsOnce("hides its final close", () -> JdbcDrivers.reportAsBroken(hiding));
    }

    @Test
    void theQuestionForAReplayWarnsOnlyOfAWrapperAroundMariaDbsJdbcDriver() throws SQLException {
        String url = "jdbc:mariadb://host/shop";
        assertThat(JdbcDrivers.replaysTransactions(jdbc("MySQL Connector/J", "jdbc:mysql://host/shop")))
                .isFalse();
        assertThat(JdbcDrivers.replaysTransactions(jdbc("MariaDB Connector/J", url + "?transactionReplay=true")))
                .isTrue();
        assertThat(log.getErrContent()).isEmpty();

        assertThat(JdbcDrivers.replaysTransactions(jdbc("MariaDB Connector/J", url)))
                .isFalse();
        assertThat(log.getErrContent()).containsOnlyOnce("hides its option transactionReplay");
    }

    @Test
    void theRepairWarnsOnlyOfAWrapperAroundR2dbcMySql() {
        MySqlDrivers.repairQueue(connection());
        assertThat(log.getErrContent()).isEmpty();

        assertWarnsOnce(
                "hides the request queue",
                () -> MySqlDrivers.repairQueue(wrapper(Connection.class, new OtherMetadata())));
    }

    @Test
    void theQuestionForAReplayWarnsOnlyOfAWrapperAroundR2dbcMariaDb() {
        assertThat(MySqlDrivers.replaysTransactions(factory("MySQL"))).isFalse();
        assertThat(log.getErrContent()).isEmpty();

        assertWarnsOnce("transactionReplay", () -> MySqlDrivers.replaysTransactions(factory("MariaDB")));
    }

    private void assertWarnsOnce(String warning, Runnable call) {
        call.run();
        call.run();
        assertThat(log.getErrContent()).containsOnlyOnce(warning).contains("Remove a wrapper");
    }

    private Connection connection() {
        return wrapper(Connection.class, wrapper(ConnectionMetadata.class, ""));
    }

    private java.sql.Connection jdbc(String driver, String url) {
        Object about = Proxy.newProxyInstance(
                loader,
                new Class<?>[] {DatabaseMetaData.class},
                (self, method, values) -> method.getName().equals("getURL") ? url : driver);
        return wrapper(java.sql.Connection.class, about);
    }

    private ConnectionFactory factory(String product) {
        return wrapper(ConnectionFactory.class, (ConnectionFactoryMetadata) () -> product);
    }

    private <T> T wrapper(Class<T> type, Object metadata) {
        return type.cast(Proxy.newProxyInstance(
                loader,
                new Class<?>[] {type},
                (self, method, values) -> method.getName().equalsIgnoreCase("getMetadata") ? metadata : Mono.empty()));
    }
}
