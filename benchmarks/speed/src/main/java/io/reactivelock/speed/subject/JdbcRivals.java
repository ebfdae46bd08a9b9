package io.reactivelock.speed.subject;

import java.util.List;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** Spring Integration and ShedLock on JDBC, each set up as its manual describes. */
public final class JdbcRivals {
    /** The tables of both libraries on PostgreSQL. */
    public static final List<String> POSTGRES_TABLES = List.of(
            "CREATE TABLE IF NOT EXISTS shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NOT NULL,"
                    + " locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL)",
            "CREATE TABLE IF NOT EXISTS int_lock (lock_key char(36), region varchar(100), client_id char(36),"
                    + " created_date timestamp NOT NULL, expired_after timestamp NOT NULL,"
                    + " PRIMARY KEY (lock_key, region))");

    /** The tables of both libraries on MySQL and MariaDB. */
    public static final List<String> MYSQL_TABLES = List.of(
            "CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP(3) NOT NULL,"
                    + " locked_at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3), locked_by VARCHAR(255) NOT NULL)",
            "CREATE TABLE INT_LOCK (LOCK_KEY CHAR(36), REGION VARCHAR(100), CLIENT_ID CHAR(36),"
                    + " CREATED_DATE DATETIME(6) NOT NULL, EXPIRED_AFTER DATETIME(6) NOT NULL,"
                    + " PRIMARY KEY (LOCK_KEY, REGION))");

    private JdbcRivals() {}

    /** Returns Spring Integration's locks on a pool. */
    public static JdbcLockRegistry springIntegration(DataSource pool) {
        DefaultLockRepository repository = new DefaultLockRepository(pool);
        repository.setTransactionManager(new DataSourceTransactionManager(pool));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        return new JdbcLockRegistry(repository, Subject.LEASE_TIME);
    }

    /** Returns ShedLock's locks on a pool, with the clock of the database. */
    public static LockProvider shedLock(DataSource pool) {
        return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(new JdbcTemplate(pool))
                .usingDbTime()
                .build());
    }
}
