package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.eclipse.microprofile.config.Config;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Keeps the locks in a database to which the pool cannot connect until the table {@code ready} exists. */
@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class LateDatabaseTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("reactive-lock.initialize-schema", "never")
            .overrideConfigKey("quarkus.datasource.jdbc.new-connection-sql", "SELECT FROM ready");

    @Singleton
    static class Mailer {
        @Locked(value = "mail", fenced = false)
        String send() {
            return "sent";
        }
    }

    @Inject
    Mailer mailer;

    @Inject
    LockBackend backend;

    @Inject
    Config config;

    @Test
    void startsWithoutTheDatabaseAndLocksOnceItReturns() throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection(setting("jdbc.url"), setting("username"), setting("password"));
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE ready ()");
        }
        ((JdbcLockBackend) backend).createSchema().block(Applications.PATIENCE);

        assertThat(mailer.send()).isEqualTo("sent");
    }

    private String setting(String name) {
        return config.getConfigValue("quarkus.datasource." + name).getValue();
    }
}
