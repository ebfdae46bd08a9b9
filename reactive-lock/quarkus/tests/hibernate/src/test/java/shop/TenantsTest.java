package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.agroal.api.AgroalPoolInterceptor;
import io.quarkus.hibernate.orm.PersistenceUnitExtension;
import io.quarkus.hibernate.orm.runtime.tenant.TenantResolver;
import io.quarkus.test.QuarkusExtensionTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testservers.PostgresServer;
import jakarta.enterprise.context.RequestScoped;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.transaction.Transactional;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.logging.LogRecord;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An earlier release has created the guard in the schema of the default tenant. */
@QuarkusTestResource(value = TenantsTest.Database.class, restrictToAnnotatedClass = true)
class TenantsTest {
    @RegisterExtension
    static final QuarkusExtensionTest APPLICATION = new QuarkusExtensionTest()
            .withEmptyApplication()
            .overrideConfigKey("quarkus.hibernate-orm.multitenant", "SCHEMA")
            .overrideConfigKey("quarkus.datasource.jdbc.initial-size", "3")
            .overrideConfigKey("reactive-lock.store", "jdbc")
            .setLogRecordPredicate(log -> String.valueOf(log.getMessage()).contains("tenant schema"))
            .assertLogRecords(logs -> assertThat(logs)
                    .extracting(LogRecord::getMessage)
                    .singleElement()
                    .asString()
                    .contains("all tenants use them there"));

    public static class Database implements QuarkusTestResourceLifecycleManager {
        @Override
        public Map<String, String> start() {
            PostgresServer server = PostgresServer.shared();
            String url = "jdbc:postgresql://%s:%d/%s?user=%s&password=%s"
                    .formatted(server.host(), server.port(), server.database(), server.username(), server.password());
            try (Connection connection = DriverManager.getConnection(url);
                    InputStream script = JdbcFencingGuard.class.getResourceAsStream("/io/reactivelock/fencing/postgresql/fencing_guard.sql")) {
                for (String tenant : new String[] {"north", "south"}) {
                    connection
                            .createStatement()
                            .execute("CREATE SCHEMA %s; CREATE TABLE %1$s.shelf AS SELECT 0 AS id, 0 AS sold"
                                    .formatted(tenant));
                }
                connection.setSchema("north");
                connection.createStatement().execute(new String(script.readAllBytes(), StandardCharsets.UTF_8));
            } catch (SQLException | IOException e) {
                throw new IllegalStateException(e);
            }
            return Map.of("quarkus.datasource.jdbc.url", url);
        }

        /** The server stops with the JVM. */
        @Override
        public void stop() {}
    }

    @Entity(name = "Shelf")
    public static class Shelf {
        @Id
        public int id;

        public int sold;
    }

    @PersistenceUnitExtension
    @RequestScoped
    public static class Tenants implements TenantResolver {
        static volatile String current;

        @Override
        public String getDefaultTenantId() {
            return "north";
        }

        @Override
        public String resolveTenantId() {
            return current;
        }
    }

    @Singleton
    static class PlainJdbc implements AgroalPoolInterceptor {
        volatile String tenant;

        @Override
        public void onConnectionAcquire(Connection connection) {
            if (tenant != null) {
                assertThatNoException().isThrownBy(() -> connection.setSchema(tenant));
            }
        }
    }

    @Singleton
    static class Store {
        @Inject
        EntityManager entities;

        @Locked("shelf")
        @Transactional
        @ActivateRequestContext
        int sell(String tenant, Runnable meanwhile) {
            Tenants.current = tenant;
            Shelf shelf = entities.find(Shelf.class, 0);
            entities.createNativeQuery("SET LOCAL search_path = " + tenant + ", extra").executeUpdate();
            meanwhile.run();
            return ++shelf.sold;
        }
    }

    @Inject
    Store store;

    @Inject
    JdbcFencingGuard guard;

    @Inject
    DataSource pool;

    @Inject
    PlainJdbc plainJdbc;

    @Test
    void allTenantsUseTheExistingFences() throws SQLException {
        for (int sale = 1; sale <= 5; sale++) {
            assertThat(store.sell("north", () -> {})).isEqualTo(sale);
            assertThat(store.sell("south", () -> {})).isEqualTo(sale);
            assertThat(query("SHOW search_path")).doesNotContain("extra");
        }
        plainJdbc.tenant = "south";
        assertThat(query("SHOW search_path")).isEqualTo("south");

        Runnable takeOver = () -> guard.fenceOff("shelf", HeldLock.current().orElseThrow().token().value())
                .block();
        assertThatThrownBy(() -> store.sell("south", takeOver)).isInstanceOf(StaleTokenException.class);
        assertThat(query("SELECT string_agg(schemaname, ' ') FROM pg_tables"
                        + " WHERE tablename IN ('fencing_guard', 'reactive_lock')"))
                .isEqualTo("north north");
    }

    private String query(String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                ResultSet rows = connection.createStatement().executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }
}
