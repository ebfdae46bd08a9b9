package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.JdbcPool.DBCP2;
import static io.reactivelock.generated.connections.JdbcPool.HIKARI;
import static io.reactivelock.generated.connections.JdbcPool.HIKARI_WITHOUT_AUTO_COMMIT;
import static io.reactivelock.generated.connections.JdbcPool.TOMCAT;

import com.mysql.cj.jdbc.JdbcConnection;
import io.reactivelock.generated.Pair;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.mariadb.jdbc.util.constants.ServerStatus;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** The facts that differ between the JDBC drivers. */
enum JdbcDriver {
    PGJDBC(BaseConnection.class),
    MARIADB(org.mariadb.jdbc.Connection.class),
    CONNECTOR_J(JdbcConnection.class);

    private static final String SEVERAL = "allowMultiQueries=true";

    final Class<? extends Connection> type;

    JdbcDriver(Class<? extends Connection> type) {
        this.type = type;
    }

    static JdbcDriver of(Pair pair) {
        if (pair.isPostgres()) {
            return PGJDBC;
        }
        return pair.driver().equals("mysql-connector-j") ? CONNECTOR_J : MARIADB;
    }

    List<Setup<JdbcSide>> setups() {
        return switch (this) {
            case PGJDBC ->
                List.of(
                        new JdbcSetup(HIKARI, false, ""),
                        new JdbcSetup(TOMCAT, false, ""),
                        new JdbcSetup(DBCP2, false, "defaultRowFetchSize=1"),
                        new JdbcSetup(HIKARI_WITHOUT_AUTO_COMMIT, false, "reWriteBatchedInserts=true"),
                        new JdbcSetup(HIKARI, false, "autosave=always"),
                        new JdbcSetup(TOMCAT, false, "autosave=conservative&prepareThreshold=1"),
                        new JdbcSetup(DBCP2, true, "preferQueryMode=simple&readOnlyMode=always"));
            case MARIADB ->
                List.of(
                        new JdbcSetup(HIKARI, false, SEVERAL),
                        new JdbcSetup(TOMCAT, false, ""),
                        new JdbcSetup(DBCP2, false, "useServerPrepStmts=true&useBulkStmts=true"),
                        new JdbcSetup(HIKARI_WITHOUT_AUTO_COMMIT, false, SEVERAL),
                        // this driver hangs after an error among several results that stream
                        new JdbcSetup(TOMCAT, false, "defaultFetchSize=1"),
                        new JdbcSetup(HIKARI, true, ""));
            case CONNECTOR_J ->
                List.of(
                        new JdbcSetup(HIKARI, false, SEVERAL),
                        new JdbcSetup(TOMCAT, false, ""),
                        new JdbcSetup(DBCP2, false, "useServerPrepStmts=true&useCursorFetch=true"),
                        new JdbcSetup(HIKARI_WITHOUT_AUTO_COMMIT, false, SEVERAL + "&rewriteBatchedStatements=true"),
                        new JdbcSetup(TOMCAT, false, "useLocalSessionState=true&useLocalTransactionState=true"),
                        new JdbcSetup(HIKARI, true, "failOverReadOnly=false"));
        };
    }

    /** Returns the fetch size with which rows arrive one after another. */
    int streaming(String url) {
        return this == CONNECTOR_J && !url.contains("useCursorFetch=true") ? Integer.MIN_VALUE : 2;
    }

    /** Returns the URL with its host twice, which turns on the driver's code for a failover. */
    String withFailover(String url) {
        return url.replaceFirst("//([^/]+)", this == MARIADB ? "sequential://$1,$1" : "//$1,$1");
    }

    /** Reads the status of the server's last reply. */
    boolean hasTransaction(Connection pooled) throws SQLException {
        return switch (this) {
            case PGJDBC -> pooled.unwrap(BaseConnection.class).getTransactionState() != TransactionState.IDLE;
            case MARIADB ->
                (pooled.unwrap(org.mariadb.jdbc.Connection.class).getContext().getServerStatus()
                                & ServerStatus.IN_TRANSACTION)
                        != 0;
            case CONNECTOR_J ->
                pooled.unwrap(JdbcConnection.class)
                        .getSession()
                        .getServerSession()
                        .inTransactionOnServer();
        };
    }
}
