package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.LockClient;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class BuildErrorsTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("reactive-pg-client")
            .assertException(error -> assertThat(error)
                    .hasStackTraceContaining("Mistakes.unfenced: a blocking method is fenced only on a JDBC datasource")
                    .hasStackTraceContaining("Mistakes.reactive: a Uni is fenced only with Hibernate Reactive")
                    .hasStackTraceContaining("Base.inherited: {id} names none of the parameters [sku]")
                    .hasStackTraceContaining("Api.declared: the method must belong to a class")
                    .hasStackTraceContaining("Subclass.sell overrides a locked method")
                    .hasStackTraceContaining("Importer has no effect on an object that a producer creates")
                    .hasStackTraceContaining("CsvExporter has no effect on an object that a producer creates")
                    .hasStackTraceContaining("does not use the application's MutinyLockClient")
                    .hasStackTraceContaining("WholeClass: only methods can be locked"));

    interface Api {
        @Locked(value = "a", fenced = false)
        void declared();
    }

    static class Base {
        @Locked(value = "item:{id}", fenced = false)
        void inherited(String sku) {}
    }

    @Singleton
    static class Mistakes extends Base implements Api {
        @Locked("a")
        void unfenced() {}

        @Locked("a")
        Uni<Void> reactive() {
            return Uni.createFrom().voidItem();
        }

        @Override
        public void declared() {}
    }

    static class Generic<T> {
        @Locked(value = "a", fenced = false)
        void sell(T item) {}
    }

    @Singleton
    static class Subclass extends Generic<String> {
        @Override
        void sell(String item) {}
    }

    @Singleton
    @Locked("a")
    static class WholeClass {}

    static class Importer {
        @Locked(value = "a", fenced = false)
        void run() {}
    }

    interface Exporter {
        void run();
    }

    static class CsvExporter implements Exporter {
        @Override
        @Locked(value = "a", fenced = false)
        public void run() {}
    }

    static class Producers {
        @Produces
        Exporter exporter() {
            return new CsvExporter();
        }

        @Produces
        Importer importer() {
            return new Importer();
        }

        @Produces
        MutinyLockClient locks() {
            return MutinyLockClient.create(LockClient.create(InMemoryLockBackend.create()));
        }
    }

    @Test
    void reportsAllMistakesInOneBuild() {
        fail("The build should have failed");
    }
}
