package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.support.GenericApplicationContext;

/** The application's migration tool shares its pool, and meets a table that an earlier release has enforced. */
@Tag("full")
class MigrationsTest {
    private static final String REJECTION = "did not pass the guard";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    @TempDir
    Path scripts;

    private static Site enforced(boolean isMySql) {
        if (!isMySql) {
            return Site.create().withGuard();
        }
        Site site = Site.create(MySqlServer.shared());
        MySqlDatabase root = MySqlServer.shared().root(); // with MySQL's binary log, a trigger needs SUPER
        return new Site(site.host(), site.port(), site.name(), root.username(), root.password(), true).withGuard();
    }

    /** Registers a pool so small that the application gets the sessions of the migration. */
    private void addPool(GenericApplicationContext beans, Site site) {
        HikariDataSource pool = shop.pool(site);
        pool.setMaximumPoolSize(3);
        JdbcShop.primary(beans, () -> pool);
        beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
    }

    private void assertMigratedAndStillEnforced(Site site) {
        assertThat(site.sold("strict", "new")).isOne();
        assertThatThrownBy(() -> shop.sql().execute(site.ownSale("strict", "other")))
                .hasStackTraceContaining(REJECTION);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("E17: only Flyway's sessions write to an enforced table without a lock")
    void flywayWritesToAnEnforcedTable(boolean isMySql) throws IOException {
        Site site = enforced(isMySql);
        Files.writeString(scripts.resolve("V2__fill.sql"), site.ownSale("strict", "new"));
        AtomicReference<String> meanwhile = new AtomicReference<>("not tried");
        BaseCallback otherSession = new BaseCallback() {
            @Override
            public void handle(Event event, Context context) {
                if (event == Event.AFTER_EACH_MIGRATE) {
                    meanwhile.set(String.valueOf(catchThrowable(() -> site.execute(site.ownSale("strict", "other")))));
                }
            }
        };

        shop.start(beans -> {
            addPool(beans, site);
            beans.registerBean(
                    Flyway.class,
                    () -> Flyway.configure()
                            .dataSource(beans.getBean(DataSource.class))
                            .locations("filesystem:" + scripts)
                            .baselineOnMigrate(true)
                            .callbacks(otherSession)
                            .load(),
                    bean -> bean.setInitMethodName("migrate"));
        });

        assertThat(meanwhile.get()).contains(REJECTION);
        assertMigratedAndStillEnforced(site);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void liquibaseWritesToAnEnforcedTable(boolean isMySql) throws IOException {
        Site site = enforced(isMySql);
        Path changes = Files.writeString(
                scripts.resolve("changes.sql"),
                "--liquibase formatted sql\n--changeset shop:2\n" + site.ownSale("strict", "new"));

        shop.start(beans -> {
            addPool(beans, site);
            beans.registerBean(SpringLiquibase.class, () -> {
                SpringLiquibase liquibase = new SpringLiquibase();
                liquibase.setDataSource(beans.getBean(DataSource.class));
                liquibase.setChangeLog(changes.toUri().toString());
                liquibase.setAnalyticsEnabled(false);
                return liquibase;
            });
        });

        assertMigratedAndStillEnforced(site);
    }

    /** Boot lets Hibernate drop the tables of an embedded database unless a migration tool has that very pool. */
    @Test
    void bothToolsKeepThePoolOfAnUnsupportedDatabase() {
        try (HikariDataSource other = DevelopmentTest.h2OnDisk(scripts)) {
            shop.start(beans -> {
                JdbcShop.primary(beans, () -> other);
                beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
                beans.registerBean(
                        Flyway.class,
                        () -> Flyway.configure()
                                .dataSource(beans.getBean(DataSource.class))
                                .load());
                beans.registerBean(SpringLiquibase.class, () -> {
                    SpringLiquibase liquibase = new SpringLiquibase();
                    liquibase.setDataSource(beans.getBean(DataSource.class));
                    liquibase.setShouldRun(false);
                    return liquibase;
                });
            });
            DataSource pool = shop.context().getBean(DataSource.class);

            assertThat(shop.context().getBean(Flyway.class).getConfiguration().getDataSource())
                    .isSameAs(pool);
            assertThat(shop.context().getBean(SpringLiquibase.class).getDataSource())
                    .isSameAs(pool);
        }
    }

    @Test
    void fencesAndEnforcesAgainAfterFlywayHasCleanedAndMigrated() throws IOException {
        Site site = Site.create();
        Files.writeString(scripts.resolve("V2__items.sql"), "CREATE TABLE item (sku text PRIMARY KEY, sold int)");
        shop.start(
                beans -> {
                    addPool(beans, site);
                    beans.registerBean(
                            Flyway.class,
                            () -> Flyway.configure()
                                    .dataSource(beans.getBean(DataSource.class))
                                    .locations("filesystem:" + scripts)
                                    .baselineOnMigrate(true)
                                    .cleanDisabled(false)
                                    .load(),
                            bean -> bean.setInitMethodName("migrate"));
                },
                "reactive-lock.fencing.enforce.item='item:' || sku");
        Flyway flyway = shop.context().getBean(Flyway.class);

        flyway.clean();
        flyway.migrate();

        assertThat(site.hasGuard()).isTrue();
        shop.sales().locked("a", shop.sale("item", "a"));
        assertThatThrownBy(shop.sale("item", "a")::run).hasStackTraceContaining(REJECTION);
        assertThat(site.sold("item", "a")).isOne();
    }
}
