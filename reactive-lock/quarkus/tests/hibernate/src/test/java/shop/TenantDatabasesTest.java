package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.agroal.api.AgroalDataSource;
import io.quarkus.arc.Unremovable;
import io.quarkus.hibernate.orm.PersistenceUnitExtension;
import io.quarkus.hibernate.orm.runtime.customized.QuarkusConnectionProvider;
import io.quarkus.hibernate.orm.runtime.tenant.TenantConnectionResolver;
import io.quarkus.hibernate.orm.runtime.tenant.TenantResolver;
import io.quarkus.test.QuarkusExtensionTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ShopServers;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.sql.SQLException;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = ShopServers.class, restrictToAnnotatedClass = true)
class TenantDatabasesTest {
    @RegisterExtension
    static final QuarkusExtensionTest APPLICATION = new QuarkusExtensionTest()
            .withEmptyApplication()
            .overrideConfigKey("quarkus.hibernate-orm.multitenant", "DATABASE")
            .assertException(failure -> assertThat(failure)
                    .hasStackTraceContaining(
                            "cannot fence the connections of the TenantConnectionResolver 'OwnPools'"));

    @Entity(name = "Crate")
    public static class Crate {
        @Id
        public int id;
    }

    @PersistenceUnitExtension
    @Singleton
    public static class Tenants implements TenantResolver {
        @Override
        public String getDefaultTenantId() {
            return "north";
        }

        @Override
        public String resolveTenantId() {
            return "north";
        }
    }

    @PersistenceUnitExtension
    @Singleton
    public static class OwnPools implements TenantConnectionResolver {
        @Inject
        AgroalDataSource template;

        @Override
        public ConnectionProvider resolve(String tenant) {
            try {
                return new QuarkusConnectionProvider(AgroalDataSource.from(template.getConfiguration()));
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @Singleton
    @Unremovable
    static class Store {
        @Locked("crate")
        void locked() {}
    }

    @Test
    void poolsThatAreNoBeansFailStartup() {
        fail("the application has started");
    }
}
