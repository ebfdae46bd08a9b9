package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.sql.internal.ProductNames;
import io.reactivelock.sql.internal.SchemaOwner;
import io.reactivelock.sql.internal.SchemaSite;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Creates one of the library's schemas without disturbing the database's other users: it lets a migration tool go
 * first, refuses to break logical replication, and uses the tool's user if the application's own may not create tables.
 *
 * @param pool the application's {@code DataSource} or {@code ConnectionFactory}
 * @param isRequested whether the application has set {@code initialize-schema} itself, which skips the first two
 */
public record SchemaInstaller(
        ConfigurableListableBeanFactory beans, SqlSchema schema, Object pool, boolean isRequested) {
    private static final Logger LOG = Loggers.getLogger(SchemaInstaller.class);
    private static final String FLYWAY = "org.flywaydb.core.Flyway";
    private static final String LIQUIBASE = "liquibase.integration.spring.SpringLiquibase";

    /** Short, because startup waits this long in addition if the database is unreachable. */
    private static final Duration FIRST_LOOK = Duration.ofSeconds(10);

    private static final Duration LAST_LOOK = Duration.ofMinutes(1);

    /**
     * Skips a step of startup if the application has a migration tool, but no table yet. Another instance then has yet
     * to migrate, and Flyway would reject a schema with tables, or skip its first migration. The caller must set the
     * schema up at the first locked call.
     */
    public Mono<Void> afterMigration(Mono<Void> step) {
        if (isRequested || !(isPresent(FLYWAY) || isPresent(LIQUIBASE))) {
            return step;
        }
        return inspect(FIRST_LOOK)
                .filter(SchemaSite::isEmpty)
                .doOnError(e -> LOG.debug("Could not check whether the schema is empty", e))
                .onErrorComplete() // the step reports what is wrong with the database
                .doOnNext(empty -> LOG.info(
                        "No migration has run in the database yet, so the first locked call creates {}",
                        schema.table()))
                .hasElement()
                .flatMap(waits -> waits ? Mono.empty() : step);
    }

    /**
     * Creates or upgrades the schema. Fails with a {@link StartupException} if that would break a subscriber.
     *
     * @param asApplication does so with the application's user
     */
    public Mono<Void> install(Mono<Void> asApplication) {
        Mono<SchemaSite> site = inspect(LAST_LOOK)
                .onErrorMap(e -> new IllegalStateException(
                        "Could not inspect the database before creating " + schema.table() + ": " + e.getMessage(), e));
        Mono<Void> requireUnpublished = site.flatMap(found -> Mono.justOrEmpty(found.objection(schema.table())))
                .flatMap(objection -> Mono.error(new StartupException(objection + ".", "Prepare the subscribers.")));
        return (isRequested ? asApplication : requireUnpublished.then(asApplication))
                .onErrorResume(
                        SqlSchema::isForbidden,
                        denied -> site.publishOn(Schedulers.boundedElastic())
                                .flatMap(found -> installAsMigrationUser(found) ? Mono.empty() : Mono.error(denied)));
    }

    private boolean installAsMigrationUser(SchemaSite site) {
        List<String> scripts = schema.readScripts(site.isMySql() ? SqlDatabase.MYSQL : SqlDatabase.POSTGRESQL);
        List<DataSource> sources = Stream.concat(
                        isPresent(FLYWAY) ? OfFlyway.sources(beans) : Stream.empty(),
                        isPresent(LIQUIBASE) ? OfLiquibase.sources(beans) : Stream.empty())
                .filter(Objects::nonNull)
                .toList();
        for (DataSource source : sources) {
            try {
                if (new SchemaOwner(source).install(site, schema.table(), scripts)) {
                    LOG.info("Installed {} as the migration tool's user, for {}", schema.table(), site.user());
                    return true;
                }
            } catch (SQLException e) {
                LOG.warn("Could not install " + schema.table() + " as the migration tool's user", e);
            }
        }
        return false;
    }

    /** An error travels as a value, because Reactor would log one that follows the timeout. */
    private Mono<SchemaSite> inspect(Duration limit) {
        Mono<SchemaSite> site = pool instanceof DataSource source
                ? Mono.fromCallable(() -> SchemaSite.of(source, schema.table()))
                : Mono.defer(() -> R2dbc.inspect(pool, schema.table()));
        return site.materialize()
                .subscribeOn(Schedulers.boundedElastic())
                .timeout(limit)
                .dematerialize();
    }

    private boolean isPresent(String type) {
        return ClassUtils.isPresent(type, beans.getBeanClassLoader());
    }

    /** Returns the beans that exist already. A tool that has not been created has not migrated either. */
    private static <T> Stream<T> created(ConfigurableListableBeanFactory beans, Class<T> type) {
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(beans::containsSingleton)
                .map(name -> beans.getBean(name, type));
    }

    /** Isolates the optional dependency on Flyway. */
    private static final class OfFlyway {
        static Stream<DataSource> sources(ConfigurableListableBeanFactory beans) {
            return created(beans, Flyway.class)
                    .map(flyway -> flyway.getConfiguration().getDataSource());
        }
    }

    /** Isolates the optional dependency on Liquibase. */
    private static final class OfLiquibase {
        static Stream<DataSource> sources(ConfigurableListableBeanFactory beans) {
            return created(beans, SpringLiquibase.class).map(SpringLiquibase::getDataSource);
        }
    }

    /** Isolates the optional dependency on R2DBC. */
    private static final class R2dbc {
        static Mono<SchemaSite> inspect(Object pool, String table) {
            ConnectionFactory fresh = PooledConnections.unwrap((ConnectionFactory) pool);
            return Mono.usingWhen(
                    fresh.create(),
                    connection -> {
                        boolean isMySql = ProductNames.isMySql(MySqlDrivers.productOf(connection));
                        return Flux.from(connection
                                        .createStatement(SchemaSite.query(isMySql, table))
                                        .execute())
                                .concatMap(result -> result.map(row -> SchemaSite.of(isMySql, row::get)))
                                .single();
                    },
                    Connection::close);
        }
    }
}
