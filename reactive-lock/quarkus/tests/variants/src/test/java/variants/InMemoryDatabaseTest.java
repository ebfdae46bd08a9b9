package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.annotation.Priority;
import jakarta.enterprise.inject.Alternative;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Qualifier;
import jakarta.inject.Singleton;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An application's own tests have H2 and a mock, and share its other settings. */
class InMemoryDatabaseTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal")
            .overrideConfigKey("quarkus.datasource.db-kind", "other")
            .overrideConfigKey("quarkus.datasource.jdbc.driver", "org.h2.Driver")
            .overrideConfigKey("quarkus.datasource.jdbc.url", "jdbc:h2:mem:shop")
            .overrideConfigKey("reactive-lock.fencing.enforce.item", "CONCAT('item:', sku)")
            .assertLogRecords(logs -> assertThat(Applications.text(logs)).contains("item is not enforced"));

    @Singleton
    static class Sales {
        @Produces
        @Singleton
        static LockBackend backend() {
            return InMemoryLockBackend.create();
        }

        /** Is {@code @Dependent}, but only passes on a pool. */
        @Produces
        @Reports
        static DataSource reports(DataSource pool) {
            return pool;
        }

        @Locked("item")
        String sell(DataSource pool) throws SQLException {
            return Applications.query(pool, "SELECT 1");
        }
    }

    @Qualifier
    @Retention(RetentionPolicy.RUNTIME)
    @interface Reports {}

    static class Mailer {
        @Locked("mail")
        String send() {
            return "sent";
        }
    }

    @Singleton
    @Alternative
    @Priority(1)
    static class MockMailer extends Mailer {
        @Override
        String send() {
            return "mocked";
        }
    }

    @Inject
    Sales sales;

    @Inject
    Mailer mailer;

    @Inject
    @Reports
    DataSource pool;

    @Test
    void locksWithoutTheGuard() throws SQLException {
        assertThat(sales.sell(pool)).isEqualTo("1");
    }

    @Test
    void acceptsAMockWithoutTheAnnotation() {
        assertThat(mailer.send()).isEqualTo("mocked");
    }
}
