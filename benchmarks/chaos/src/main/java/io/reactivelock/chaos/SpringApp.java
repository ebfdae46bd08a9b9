package io.reactivelock.chaos;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/**
 * A worker's Spring application, which has its own lock client and pools.
 *
 * @param store the store beneath its lock client
 */
record SpringApp(LockedService service, TransactionalCaller caller, SplitBackend store) {
    static final String R2DBC_TRANSACTIONS = "r2dbcTransactions";
    static final String JDBC_TRANSACTIONS = "jdbcTransactions";

    private static final int CONNECTIONS = 4;
    private static final Duration MAX_HOLD = Duration.ofSeconds(8);

    /** @param r2dbcUrl the URL with which the R2DBC driver reaches the database */
    static SpringApp start(String r2dbcUrl, SplitBackend store, FencingGuardOptions options) {
        Map<String, Object> properties = Map.of(
                "reactive-lock.defaults.lease-time",
                Load.LEASE_TIME,
                "reactive-lock.defaults.wait-time",
                Load.WAIT_TIME,
                "reactive-lock.defaults.max-hold",
                MAX_HOLD,
                "reactive-lock.fencing.lock-timeout",
                options.lockTimeout(),
                "reactive-lock.fencing.reply-timeout",
                options.replyTimeout());
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("run", properties));
        context.registerBean(LockBackend.class, () -> store);
        context.registerBean(
                ConnectionPool.class, () -> ChaosDatabase.pool(r2dbcUrl, CONNECTIONS, options.replyTimeout()));
        context.registerBean(HikariDataSource.class, () -> jdbcPool(r2dbcUrl, options.replyTimeout()));
        context.register(Beans.class);
        context.refresh();
        return new SpringApp(context.getBean(LockedService.class), context.getBean(TransactionalCaller.class), store);
    }

    private static HikariDataSource jdbcPool(String r2dbcUrl, Duration replyTimeout) {
        ConnectionFactoryOptions address = ConnectionFactoryOptions.parse(r2dbcUrl);
        String location = address.getValue(ConnectionFactoryOptions.HOST) + ":"
                + address.getValue(ConnectionFactoryOptions.PORT) + "/"
                + address.getValue(ConnectionFactoryOptions.DATABASE);
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(
                ChaosSql.of(r2dbcUrl).equals(ChaosSql.POSTGRES)
                        ? "jdbc:postgresql://" + location + "?socketTimeout=" + replyTimeout.toSeconds()
                        : "jdbc:mariadb://" + location + "?allowPublicKeyRetrieval=true&sslMode=DISABLED&socketTimeout="
                                + replyTimeout.toMillis());
        pool.setUsername((String) address.getValue(ConnectionFactoryOptions.USER));
        pool.setPassword((String) address.getValue(ConnectionFactoryOptions.PASSWORD));
        pool.setMaximumPoolSize(CONNECTIONS);
        pool.setConnectionTimeout(replyTimeout.toMillis());
        pool.setValidationTimeout(replyTimeout.toMillis());
        return pool;
    }

    /** The beans that Spring Boot would define, and the services. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Beans {
        @Bean(R2DBC_TRANSACTIONS)
        R2dbcTransactionManager r2dbcTransactions(ConnectionFactory pool) {
            return new R2dbcTransactionManager(pool);
        }

        @Bean(JDBC_TRANSACTIONS)
        JdbcTransactionManager jdbcTransactions(DataSource pool) {
            return new JdbcTransactionManager(pool);
        }

        @Bean
        LockedService service(ConnectionFactory r2dbcPool, DataSource jdbcPool) {
            return new LockedService(DatabaseClient.create(r2dbcPool), new JdbcTemplate(jdbcPool));
        }

        @Bean
        TransactionalCaller caller(LockedService service, ConnectionFactory r2dbcPool, DataSource jdbcPool) {
            return new TransactionalCaller(service, DatabaseClient.create(r2dbcPool), new JdbcTemplate(jdbcPool));
        }
    }
}
