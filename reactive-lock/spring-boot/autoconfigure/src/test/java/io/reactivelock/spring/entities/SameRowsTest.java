package io.reactivelock.spring.entities;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.blocking.internal.hibernate.EntityChecks;
import io.reactivelock.spring.entities.Model.Wallet;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A row is copied before the method only while the user can reach no second table of its name. */
@Tag("nightly")
class SameRowsTest {
    private static final String COLUMNS = " (id varchar(9) PRIMARY KEY, cents int)";
    private static final String HOLD = "DELAYED_ACQUISITION_AND_HOLD";

    private final String name = "acme_" + UUID.randomUUID().toString().replace("-", "");

    @Test
    void onPostgres() {
        String admin = EntityFlowsTest.newDatabase();
        String url = admin + "&user=" + name + "&password=secret";
        sql(admin).execute("""
                CREATE ROLE %1$s LOGIN PASSWORD 'secret'; GRANT ALL ON SCHEMA public TO %1$s;
                CREATE SCHEMA acme; CREATE TABLE acme.wallet %2$s""".formatted(name, COLUMNS));
        createWallet(url);
        assertThat(isCopiedEarly(url, HOLD, Map.of())).isTrue();

        sql(admin).execute("GRANT USAGE ON SCHEMA acme TO " + name);

        assertThat(isCopiedEarly(url, HOLD, Map.of())).isFalse();
        assertThat(isCopiedEarly(url, HOLD, Map.of("hibernate.default_schema", "public")))
                .isTrue();
    }

    @Test
    void tenantsThatShareAUrlAndHaveAUserEach() {
        String admin = EntityFlowsTest.newDatabase();
        for (String user : List.of(name + "_1", name + "_2")) {
            sql(admin).execute("""
                    CREATE ROLE %1$s LOGIN PASSWORD 'secret'; CREATE SCHEMA AUTHORIZATION %1$s; SET ROLE %1$s;
                    CREATE TABLE wallet %2$s; INSERT INTO wallet VALUES ('a', 0)""".formatted(user, COLUMNS));
        }
        sql(admin).execute("UPDATE " + name + "_2.wallet SET cents = 9000");
        var router = new DriverManagerDataSource(admin.substring(0, admin.indexOf('?')), name + "_1", "secret");
        try (SessionFactory unit = unit(router, HOLD, Map.of());
                SessionImplementor session = (SessionImplementor) unit.openSession()) {
            Wallet wallet = session.find(Wallet.class, "a");
            EntityChecks.rememberDatabase(session);
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
            router.setUsername(name + "_2");

            EntityChecks.of(session.getFactory(), UnaryOperator.identity()).mark(session, "a", List.of(), true);

            assertThat(wallet.cents).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource
    void onMySql(MySqlFlavour flavour) {
        flavour.missing().ifPresent(Assumptions::abort);
        MySqlServer server = MySqlServer.shared(flavour);
        MySqlDatabase database = server.newDatabase();
        MySqlDatabase tenant = server.newDatabase();
        tenant.execute("CREATE TABLE wallet" + COLUMNS);
        createWallet(database.jdbcUrl());
        assertThat(isCopiedEarly(database.jdbcUrl(), HOLD, Map.of())).isTrue();

        server.root().execute("GRANT SELECT ON " + tenant.name() + ".* TO " + database.username());

        assertThat(isCopiedEarly(database.jdbcUrl(), HOLD, Map.of())).isFalse();
    }

    @Test
    void onH2() {
        String url = "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1";
        createWallet(url);
        assertThat(isCopiedEarly(url, HOLD, Map.of())).isTrue();
        assertThat(isCopiedEarly(url, "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION", Map.of()))
                .as("in a session that may have used several databases")
                .isFalse();

        sql(url).execute("CREATE SCHEMA acme; CREATE TABLE acme.wallet" + COLUMNS);

        assertThat(isCopiedEarly(url, HOLD, Map.of())).isFalse();
    }

    private static void createWallet(String url) {
        sql(url).execute("CREATE TABLE wallet" + COLUMNS);
        sql(url).execute("INSERT INTO wallet VALUES ('a', 0)");
    }

    private static SessionFactory unit(DataSource source, String connectionHandling, Map<String, String> settings) {
        Configuration configuration = new Configuration()
                .addAnnotatedClass(Wallet.class)
                .setProperty("hibernate.cache.use_second_level_cache", "false")
                .setProperty("hibernate.connection.handling_mode", connectionHandling);
        configuration.getProperties().putAll(settings);
        configuration.getProperties().put("jakarta.persistence.nonJtaDataSource", source);
        return configuration.buildSessionFactory();
    }

    private static boolean isCopiedEarly(String url, String connectionHandling, Map<String, String> settings) {
        try (SessionFactory unit = unit(new DriverManagerDataSource(url), connectionHandling, settings);
                SessionImplementor session = (SessionImplementor) unit.openSession()) {
            Wallet wallet = session.find(Wallet.class, "a");
            int before = wallet.cents;
            sql(url).execute("UPDATE wallet SET cents = cents + 1");

            EntityChecks.rememberDatabase(session);
            EntityChecks.of(session.getFactory(), UnaryOperator.identity()).mark(session, "a", List.of(), true);

            return wallet.cents > before;
        }
    }

    private static JdbcTemplate sql(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url));
    }
}
