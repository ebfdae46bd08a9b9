package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.testservers.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Flux;

/** The guard and the locks stay in one place, whichever tenant a pooled session or the startup thread was left with. */
@Tag("full")
class TenantSetUpTest {
    private static final String TO_TENANT = "SET search_path = tenant";
    private static final String SEVERAL = "merge the guards into the schema public";

    @AutoClose
    private final Shops shops = new Shops();

    private final Site site = Site.create();

    @AfterEach
    void forgetTenant() {
        JdbcShop.TENANT.remove();
    }

    private void installGuardIn(String schema) {
        site.execute("CREATE SCHEMA IF NOT EXISTS " + schema);
        JdbcFencingGuard.create(new DriverManagerDataSource(
                        site.jdbcUrl() + "?currentSchema=" + schema, site.user(), site.password()))
                .createSchema();
    }

    private static long libraryTablesIn(Site database, String schema) {
        return database.number("SELECT count(*) FROM information_schema.tables WHERE table_schema = '" + schema
                + "' AND table_name IN ('fencing_guard', 'reactive_lock')");
    }

    @ParameterizedTest
    @EnumSource
    void setsUpTheSchemaInWhichConnectionsStart(Api api) {
        site.execute("CREATE TABLE tenant.plain (LIKE plain); CREATE TABLE tenant.strict (LIKE plain)");

        shops.startAfter(api, site, TO_TENANT, "reactive-lock.fencing.enforce.strict='item:' || sku");

        shops.assertSellsFenced(api, site, "tenant.plain");
        assertThat(libraryTablesIn(site, "tenant")).isZero();
        assertThatThrownBy(() -> site.execute(Site.sale("strict", "a"))).hasMessageContaining("did not pass the guard");
    }

    @ParameterizedTest
    @EnumSource
    void setsUpTheDatabaseInWhichConnectionsStartOnMySql(Api api) {
        Site home = Site.create(MySqlServer.shared());
        Site tenant = Site.create(MySqlServer.shared());
        MySqlServer.shared().root().execute("GRANT ALL ON " + tenant.name() + ".* TO " + home.user());

        shops.startAfter(api, home, "USE " + tenant.name());

        shops.assertSellsFenced(api, home, tenant.name() + ".plain");
        assertThat(libraryTablesIn(home, tenant.name())).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void startupFailsIfASessionFindsASecondGuard(Api api) {
        installGuardIn("public");
        installGuardIn("tenant");

        assertThatThrownBy(() -> shops.startAfter(api, site, TO_TENANT)).hasStackTraceContaining(SEVERAL);
    }

    @ParameterizedTest
    @EnumSource
    void createsNoGuardBesideOneThatAnotherTenantMayHave(Api api) {
        installGuardIn("earlier");

        assertThatThrownBy(() -> shops.startAfter(api, site, TO_TENANT)).hasStackTraceContaining(SEVERAL);
        assertThat(site.hasGuard()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void ignoresTheGuardOfAnotherApplication(Api api) {
        installGuardIn("unrelated");

        shops.start(api, site, beans -> {});

        shops.assertSellsFenced(api, site, "plain");
    }

    @ParameterizedTest
    @EnumSource
    void adoptsNoGuardFromASchemaThatIsLeftOver(Api api) {
        installGuardIn("tenant");

        assertThatThrownBy(() -> shops.startAfter(api, site, TO_TENANT)).hasStackTraceContaining(SEVERAL);
        assertThat(site.hasGuard()).isFalse();
    }

    /** Starts on a pool that selects a search path at each checkout. */
    private void startSelecting(Api api, Site login, String path, String property) {
        String select = "SET search_path = " + path;
        if (api == Api.JDBC) {
            DataSource selecting = new DelegatingDataSource(shops.jdbc.pool(login)) {
                @Override
                public Connection getConnection() throws SQLException {
                    Connection connection = super.getConnection();
                    try (var statement = connection.createStatement()) {
                        statement.execute(select);
                    }
                    return connection;
                }
            };
            shops.jdbc.start(selecting, property);
        } else {
            ConnectionPool selecting = new ConnectionPool(ConnectionPoolConfiguration.builder(R2dbcShop.driver(login))
                    .postAllocate(connection -> Flux.from(
                                    connection.createStatement(select).execute())
                            .flatMap(Result::getRowsUpdated)
                            .then())
                    .build());
            shops.r2dbc.start(selecting, property, "spring.r2dbc.url=" + login.r2dbcUrl());
        }
    }

    @ParameterizedTest
    @EnumSource
    void keepsTheGuardInTheSchemaThatThePoolSelects(Api api) {
        installGuardIn("tenant");
        installGuardIn("unrelated");
        startSelecting(api, site, "tenant", "reactive-lock.enabled=true");

        shops.locked(api, "a", Site.sale("public.plain", "a"));

        assertThat(site.number("SELECT count(*) FROM tenant.fencing_guard WHERE resource = 'item:a'"))
                .isOne();
        assertThat(site.hasGuard()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void enforcesTheTableOnThePathThatThePoolSelects(Api api) {
        installGuardIn("public");
        site.execute("CREATE TABLE tenant.plain (LIKE plain INCLUDING ALL)");

        startSelecting(api, site, "tenant, public", "reactive-lock.fencing.enforce.plain='item:' || sku");

        assertThatThrownBy(() -> site.execute(Site.sale("tenant.plain", "a")))
                .hasMessageContaining("did not pass the guard");
        site.execute(Site.sale("public.plain", "a"));
        assertThat(site.number("SELECT count(to_regclass('tenant.fencing_guard'))"))
                .isZero();
    }

    @ParameterizedTest
    @EnumSource
    void createsTheGuardInTheSchemaThatThePoolSelectsIfItMayNotWhereConnectionsStart(Api api) {
        site.execute(("CREATE USER %1$s PASSWORD 'secret'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                        + " GRANT ALL ON SCHEMA tenant TO %1$s")
                .formatted(site.name()));
        Site login = new Site(site.host(), site.port(), site.name(), site.name(), "secret", false);

        startSelecting(api, login, "tenant", "reactive-lock.store=memory");
        shops.locked(api, "a", "CREATE TABLE sale (sku text)");

        assertThat(site.number("SELECT count(*) FROM tenant.fencing_guard WHERE resource = 'item:a'"))
                .isOne();
    }

    @Test
    void adoptsNoGuardFromASchemaThatIsLeftOverBehindAWrapper() {
        installGuardIn("tenant");
        var pool = shops.jdbc.pool(site);
        pool.setMaximumPoolSize(1);
        new JdbcTemplate(pool).execute(TO_TENANT);

        assertThatThrownBy(() -> shops.jdbc.start(new DelegatingDataSource(pool)))
                .hasStackTraceContaining(SEVERAL);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLocksAreInTheDefaultTargetOfARouter(boolean isWrapped) {
        Site tenant = Site.create();
        DataSource router =
                new JdbcShop.Router(JdbcShop.TENANT::get, shops.jdbc.pool(site), Map.of("b", shops.jdbc.pool(tenant)));
        JdbcShop.TENANT.set("b");

        shops.jdbc.start(isWrapped ? new DelegatingDataSource(router) : router);
        JdbcShop.TENANT.remove();

        shops.assertSellsFenced(Api.JDBC, site, "plain");
        assertThat(tenant.number("SELECT count(to_regclass('reactive_lock'))")).isZero();
    }

    @Test
    void aRouterThatNeedsATenantHasItsLocksInTheDefaultTarget() {
        ScopedValue<String> key = ScopedValue.newInstance();
        Site tenant = Site.create();
        shops.jdbc.start(new JdbcShop.Router(key::get, shops.jdbc.pool(site), Map.of("b", shops.jdbc.pool(tenant))));

        ScopedValue.where(key, "b").run(() -> shops.locked(Api.JDBC, "a", Site.sale("plain", "a")));

        assertThat(site.number("SELECT count(*) FROM reactive_lock WHERE name = 'item:a'"))
                .isOne();
        assertThat(tenant.number("SELECT count(*) FROM fencing_guard WHERE resource = 'item:a'"))
                .isOne();
    }
}
