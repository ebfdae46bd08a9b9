package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class MissingSchemaTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("reactive-lock.initialize-schema", "never")
            .assertException(error -> assertThat(error)
                    .hasStackTraceContaining("reactive-lock.initialize-schema=always")
                    .hasStackTraceContaining("fencing_guard"));

    @Singleton
    static class Shop {
        @Locked("a")
        @Transactional
        void sell() {}
    }

    @Test
    void aFencedMethodFailsStartupWithoutTheSchema() {
        fail("Startup should have failed");
    }
}
