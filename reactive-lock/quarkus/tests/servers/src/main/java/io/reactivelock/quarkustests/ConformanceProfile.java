package io.reactivelock.quarkustests;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.quarkus.test.junit.QuarkusTestProfile;
import io.reactivelock.conformance.Address;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Fixture;
import io.reactivelock.conformance.Server;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Starts an application on the database of the conformance suite, and without its own jobs. */
public final class ConformanceProfile implements QuarkusTestProfile {
    public static final String NAME = "conformance";

    public static Fixture fixture() {
        return Fixture.shared(Server.valueOf(System.getProperty("shop.database").toUpperCase(Locale.ROOT)));
    }

    @Override
    public String getConfigProfile() {
        return NAME;
    }

    @Override
    public boolean disableGlobalTestResources() {
        return true;
    }

    @Override
    public List<TestResourceEntry> testResources() {
        return List.of(new TestResourceEntry(Database.class));
    }

    /** Unlike the profile, a resource shares its class loader, and so the fixture, with the application. */
    public static final class Database implements QuarkusTestResourceLifecycleManager {
        @Override
        public Map<String, String> start() {
            Address database = fixture().environment().database();
            String url = "${shop.database}://%s:%d/%s".formatted(database.host(), database.port(), database.database());
            String poolSize = String.valueOf(Environment.POOL_SIZE);
            return Map.of(
                    "quarkus.datasource.reactive.url",
                    url,
                    "quarkus.datasource.jdbc.url",
                    "jdbc:" + url,
                    "quarkus.datasource.username",
                    database.username(),
                    "quarkus.datasource.password",
                    database.password(),
                    "quarkus.datasource.reactive.max-size",
                    poolSize,
                    "quarkus.datasource.jdbc.max-size",
                    poolSize,
                    "quarkus.datasource.jdbc.validate-on-borrow",
                    "true",
                    "quarkus.transaction-manager.default-transaction-timeout",
                    "10m",
                    "quarkus.scheduler.enabled",
                    "false",
                    "reactive-lock.fencing.cleanup-age",
                    "0");
        }

        /** The fixture stops with the JVM. */
        @Override
        public void stop() {}
    }
}
