package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testservers.PostgresServer;
import jakarta.inject.Singleton;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class PublicationTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("reactive-lock.store", "jdbc")
            .overrideRuntimeConfigKey("quarkus.datasource.jdbc.url", publishedDatabase())
            .assertException(error -> assertThat(error).hasStackTraceContaining("The publication everything would"));

    private static String publishedDatabase() {
        String name = "published_" + UUID.randomUUID().toString().replace("-", "");
        return Databases.create(PostgresServer.shared(), name, "CREATE PUBLICATION everything FOR ALL TABLES");
    }

    @Singleton
    static class Sales {
        @Locked("item")
        void sell() {}
    }

    @Test
    void failsStartupBeforeItCreatesAPublishedTable() {
        fail("Startup should have failed");
    }
}
