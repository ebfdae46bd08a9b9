package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.eclipse.microprofile.config.Config;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Keeps the locks in a database to which the pool cannot connect until the table {@code ready} exists. */
@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class LateDatabaseTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("quarkus.datasource.jdbc.new-connection-sql", "SELECT FROM ready");

    @Singleton
    static class Mailer {
        @Inject
        DataSource pool;

        /** The fence advances before the first statement. */
        @Locked("mail")
        String send() throws SQLException {
            return Applications.query(pool, "SELECT 'sent'");
        }
    }

    @Inject
    Mailer mailer;

    @Inject
    DataSource pool;

    @Inject
    Config config;

    @Test
    void startsWithoutTheDatabaseAndCreatesTheSchemasOnceItReturns() throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection(setting("jdbc.url"), setting("username"), setting("password"));
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE ready ()");
        }

        assertThat(mailer.send()).isEqualTo("sent");
        assertThat(Applications.query(pool, "SELECT resource FROM fencing_guard"))
                .isEqualTo("mail");
    }

    private String setting(String name) {
        return config.getConfigValue("quarkus.datasource." + name).getValue();
    }
}
