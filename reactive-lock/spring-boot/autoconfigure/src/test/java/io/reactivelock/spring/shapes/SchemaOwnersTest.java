package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.support.GenericApplicationContext;

/** Creating the schemas respects the migration tools and the subscribers of the database. */
@Tag("full")
class SchemaOwnersTest {
    private static final String TABLES = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'";

    @AutoClose
    private final Shops shops = new Shops();

    @TempDir
    Path scripts;

    private static Site empty() {
        Site site = Site.create();
        site.execute("DROP TABLE plain, strict");
        return site;
    }

    private Flyway flyway(Site site) {
        return Flyway.configure()
                .dataSource(site.driver())
                .locations("filesystem:" + scripts)
                .baselineOnMigrate(true)
                .load();
    }

    private Consumer<GenericApplicationContext> migratingAs(Site owner) {
        return beans ->
                beans.registerBean(Flyway.class, () -> flyway(owner), bean -> bean.setInitMethodName("migrate"));
    }

    /** Returns a user who may write to the table {@code plain}, and do nothing else. */
    private static Site limitedUser(Site site) {
        site.execute(("CREATE USER %1$s PASSWORD 'secret'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                        + " GRANT SELECT, INSERT, UPDATE ON plain TO %1$s")
                .formatted(site.name()));
        return new Site(site.host(), site.port(), site.name(), site.name(), "secret", false);
    }

    @ParameterizedTest
    @EnumSource
    void flywaysUserInstallsTheSchemasAndGrantsNothingElse(Api api) {
        Site site = Site.create();
        Site limited = limitedUser(site);

        shops.start(api, limited, migratingAs(site));

        shops.assertSellsFenced(api, limited, "plain");
        assertThat(limited.number("SELECT count(*) FROM fencing_guard_clean('1000 days')"))
                .isOne();
        assertThatThrownBy(() -> limited.execute("SELECT FROM strict")).hasMessageContaining("permission denied");
    }

    @ParameterizedTest
    @EnumSource
    void flywaysUserInstallsTheSchemasOnMySql(Api api) {
        Site site = Site.create(MySqlServer.shared());
        MySqlDatabase root = MySqlServer.shared().root();
        Site owner = new Site(site.host(), site.port(), site.name(), root.username(), root.password(), true);
        root.execute("REVOKE ALL ON " + site.name() + ".* FROM " + site.user());
        root.execute("GRANT SELECT, INSERT ON " + site.name() + ".plain TO " + site.user());

        shops.start(api, site, migratingAs(owner));

        shops.assertSellsFenced(api, site, "plain");
    }

    @Test
    void liquibasesUserInstallsTheSchemas() {
        Site site = Site.create();

        shops.start(
                Api.JDBC,
                limitedUser(site),
                beans -> beans.registerBean(SpringLiquibase.class, () -> {
                    SpringLiquibase liquibase = new SpringLiquibase();
                    liquibase.setDataSource(site.driver());
                    liquibase.setShouldRun(false);
                    return liquibase;
                }));

        shops.assertSellsFenced(Api.JDBC, site, "plain");
    }

    @Test
    void installsNothingInAnotherDatabaseThatFlywayMigrates() {
        Site other = Site.create();
        Site limited = limitedUser(Site.create());

        assertThatThrownBy(() -> shops.start(Api.JDBC, limited, migratingAs(other)))
                .hasStackTraceContaining("only the owner");
        assertThat(other.number(TABLES + " AND tablename ~ '^(fencing|reactive)'"))
                .isZero();
    }

    @ParameterizedTest
    @EnumSource
    void anInstanceThatStartsFirstLeavesTheFirstMigrationToRun(Api api) throws IOException {
        Site site = empty();
        Files.writeString(scripts.resolve("V1__items.sql"), "CREATE TABLE item (sku text, sold int)");

        shops.start(api, site, beans -> {});

        assertThat(flyway(site).migrate().migrationsExecuted).isOne();
        shops.assertSellsFenced(api, site, "item");
    }

    record Worker(BlockingLockClient locks) {}

    @Test
    void theFirstCallOfAnInjectedClientSetsUpAnEmptyDatabase() throws InterruptedException {
        Site site = empty();
        shops.start(Api.JDBC, site, beans -> beans.registerBean(Worker.class));
        assertThat(site.number(TABLES)).isZero();

        shops.jdbc
                .context()
                .getBean(Worker.class)
                .locks()
                .withLock(LockRequest.of("a"), lease -> shops.jdbc.sql().update("CREATE TABLE item (sku text)"));

        assertThat(site.number("SELECT count(*) FROM fencing_guard WHERE resource = 'a'"))
                .isOne();
    }

    @Test
    void anEmptyTenantDatabaseGetsItsGuardAtItsFirstLockedCall() {
        Site tenant = empty();
        shops.jdbc.start(new JdbcShop.Router(
                JdbcShop.TENANT::get, shops.jdbc.pool(Site.create()), Map.of("b", shops.jdbc.pool(tenant))));
        assertThat(tenant.number(TABLES)).isZero();

        JdbcShop.asTenant("b", () -> shops.locked(Api.JDBC, "a", "CREATE TABLE item (sku text)"));

        assertThat(tenant.hasGuard()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"JDBC, ALL TABLES", "R2DBC, ALL TABLES", "JDBC, TABLES IN SCHEMA public"})
    void createsPublishedTablesOnlyOnRequest(Api api, String published) {
        Site site = Site.create();
        site.execute("CREATE PUBLICATION everything FOR " + published);

        assertThatThrownBy(() -> shops.start(api, site, beans -> {}))
                .hasStackTraceContaining("The publication everything would include the new tables");
        assertThat(site.number(TABLES)).isEqualTo(2);

        shops.start(api, site, beans -> {}, "reactive-lock.initialize-schema=always");
        shops.assertSellsFenced(api, site, "plain");
    }

    @Test
    void otherPublicationsAreNoObstacle() {
        Site site = Site.create();
        site.execute("CREATE PUBLICATION dbz_publication FOR ALL TABLES; CREATE PUBLICATION one FOR TABLE plain;"
                + " CREATE PUBLICATION tenant FOR TABLES IN SCHEMA tenant");

        shops.start(Api.JDBC, site, beans -> {});

        shops.assertSellsFenced(Api.JDBC, site, "plain");
    }
}
