package io.reactivelock.generated.connections;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.generated.Patience;
import java.sql.DriverManager;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;

/** The pools, with their defaults. They differ in what they restore when a connection returns. */
enum JdbcPool {
    HIKARI,
    HIKARI_WITHOUT_AUTO_COMMIT,
    TOMCAT,
    DBCP2;

    boolean isAutoCommit() {
        return this != HIKARI_WITHOUT_AUTO_COMMIT;
    }

    DataSource open(String url) throws SQLException {
        return switch (this) {
            case TOMCAT -> {
                org.apache.tomcat.jdbc.pool.DataSource pool = new org.apache.tomcat.jdbc.pool.DataSource();
                pool.setUrl(url);
                pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
                pool.setInitialSize(Client.CONNECTIONS);
                pool.setMinIdle(Client.CONNECTIONS);
                pool.setMaxIdle(Client.CONNECTIONS);
                pool.setMaxActive(Client.CONNECTIONS);
                pool.setMaxWait((int) Patience.LIMIT.toMillis());
                yield pool;
            }
            case DBCP2 -> {
                BasicDataSource pool = new BasicDataSource();
                pool.setUrl(url);
                pool.setMaxTotal(Client.CONNECTIONS);
                pool.setMaxWait(Patience.LIMIT);
                pool.setAccessToUnderlyingConnectionAllowed(true);
                yield pool;
            }
            default -> {
                HikariDataSource pool = new HikariDataSource();
                pool.setJdbcUrl(url);
                pool.setAutoCommit(isAutoCommit());
                pool.setMaximumPoolSize(Client.CONNECTIONS);
                pool.setConnectionTimeout(Patience.LIMIT.toMillis());
                pool.setMaxLifetime(0);
                yield pool;
            }
        };
    }

    /** Closes the borrowed connections too, where the pool can. */
    void close(DataSource pool) throws SQLException {
        switch (this) {
            case TOMCAT -> ((org.apache.tomcat.jdbc.pool.DataSource) pool).close(true);
            case DBCP2 -> ((BasicDataSource) pool).close();
            default -> ((HikariDataSource) pool).close();
        }
    }
}
