package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import jakarta.inject.Singleton;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class XaTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("quarkus.datasource.jdbc.url", "jdbc:postgresql://127.0.0.1:1/unused")
            .overrideConfigKey("quarkus.datasource.jdbc.transactions", "xa")
            .overrideConfigKey("quarkus.datasource.jdbc.enable-recovery", "false")
            .assertException(error -> assertThat(error)
                    .hasStackTraceContaining("cannot fence the datasource '<default>', because XA")
                    .hasStackTraceContaining("fenced = false"));

    @Singleton
    static class Sales {
        @Locked("item")
        void sell() {}
    }

    @Test
    void failsStartupForAFencedMethod() {
        fail("Startup should have failed");
    }
}
