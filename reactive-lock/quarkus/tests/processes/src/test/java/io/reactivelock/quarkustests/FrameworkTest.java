package io.reactivelock.quarkustests;

import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.framework.Application;
import io.reactivelock.conformance.framework.FrameworkContract;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the framework scenarios on the packaged applications, which need the profile {@code monitoring}. */
@Tag("monitoring")
class FrameworkTest {
    @Nested
    class Reactive extends Packaged {
        Reactive() {
            super("reactive", EntryPoint.QUARKUS_REACTIVE);
        }
    }

    @Nested
    class Orm extends Packaged {
        Orm() {
            super("orm", EntryPoint.QUARKUS_ORM);
        }
    }

    abstract static class Packaged extends FrameworkContract {
        private final String module;
        private final EntryPoint entryPoint;

        Packaged(String module, EntryPoint entryPoint) {
            this.module = module;
            this.entryPoint = entryPoint;
        }

        @Override
        protected EntryPoint entryPoint() {
            return entryPoint;
        }

        @Override
        protected Application launch(Map<String, String> properties) {
            Map<String, String> settings = new HashMap<>(properties);
            settings.putAll(Map.of(
                    "quarkus.datasource.reactive.url", "${shop.url}",
                    "quarkus.datasource.jdbc.url", "jdbc:${shop.url}",
                    "quarkus.datasource.username", "${shop.username}",
                    "quarkus.datasource.password", "${shop.password}",
                    "quarkus.datasource.jdbc.acquisition-timeout", "${shop.pool-timeout}"));
            return new QuarkusApplication(module, settings).awaitStartup();
        }

        @Override
        protected List<String> scheduleOptOuts() {
            return List.of("shop.cron=off");
        }
    }
}
