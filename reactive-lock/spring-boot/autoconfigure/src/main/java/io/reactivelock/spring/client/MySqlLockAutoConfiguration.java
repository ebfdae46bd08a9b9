package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.databases.SqlDatabase;
import io.reactivelock.spring.internal.redis.LocksRedisUrl;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Description;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration of locks in the application's MySQL or MariaDB, if {@code reactive-lock-mysql} is on the class
 * path. It takes precedence over the starter's Redis backend, unless the properties choose Redis. If
 * {@code reactive-lock-postgresql} is present too, {@code spring.r2dbc.url} decides between the two. It backs off if
 * the application defines a {@link LockBackend} or a {@link LockClient}.
 */
@AutoConfiguration(
        before = {PostgresLockAutoConfiguration.class, RedisLockAutoConfiguration.class},
        afterName = {
            "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
            "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration"
        })
@ConditionalOnClass({MySqlLockBackend.class, ConnectionFactory.class})
@ConditionalOnEnabled("reactive-lock.enabled")
@Conditional({LocksRedisUrl.RedisIsNotChosen.class, MySqlLockAutoConfiguration.MySqlIsSelected.class})
@ConditionalOnSingleCandidate(ConnectionFactory.class)
@ConditionalOnMissingBean({LockBackend.class, LockClient.class})
@EnableConfigurationProperties(MySqlLockProperties.class)
@Import(StartUp.DatabaseInitializationOrder.class)
public final class MySqlLockAutoConfiguration {
    MySqlLockAutoConfiguration() {}

    @Bean
    @Lazy(false)
    LockSchema reactiveLockSchema(ConfigurableListableBeanFactory beans) {
        return new LockSchema(beans);
    }

    /** Runs after all database initializers, so that migration tools see the database unchanged. */
    @Bean
    @Description("the database of the ConnectionFactory")
    @DependsOnDatabaseInitialization
    MySqlLockBackend reactiveLockBackend(ConnectionFactory pool, MySqlLockProperties properties, LockSchema schema) {
        ConnectionFactory factory = SqlDatabase.MYSQL.requireForLocks(pool);
        MySqlLockBackend backend = properties.configured(MySqlLockBackend.create(factory));
        schema.manage(backend, backend.createSchema(), factory, properties.initializeSchema());
        return backend;
    }

    /** Condition that reads the URL, because the connection factory does not exist while conditions are evaluated. */
    static final class MySqlIsSelected extends SpringBootCondition {
        private static final Pattern MYSQL_URL = Pattern.compile("r2dbcs?:([\\w-]+:)*(mysql|mariadb):");

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            ConditionMessage.Builder message = ConditionMessage.forCondition("Locks in MySQL");
            if (!ClassUtils.isPresent("io.reactivelock.postgresql.PostgresLockBackend", context.getClassLoader())) {
                return ConditionOutcome.match(message.because("reactive-lock-postgresql is absent"));
            }
            return MYSQL_URL
                            .matcher(context.getEnvironment().getProperty("spring.r2dbc.url", ""))
                            .lookingAt()
                    ? ConditionOutcome.match(message.because("spring.r2dbc.url is for MySQL or MariaDB"))
                    : ConditionOutcome.noMatch(message.because(
                            "reactive-lock-postgresql is present, and spring.r2dbc.url is not for MySQL or MariaDB"));
        }
    }
}
