package variants;

import static org.awaitility.Awaitility.await;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testservers.RedisServer;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.Map;
import org.eclipse.microprofile.config.ConfigProvider;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.Readiness;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = RedisOutageTest.Redis.class, restrictToAnnotatedClass = true)
class RedisOutageTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("smallrye-health");

    /** Configures only Quarkus's own Redis client. */
    public static class Redis implements QuarkusTestResourceLifecycleManager {
        private RedisServer server;

        @Override
        public Map<String, String> start() {
            server = RedisServer.start();
            return Map.of(
                    "quarkus.redis.hosts", server.uri(),
                    "redis.pid", String.valueOf(server.pid().orElseThrow()));
        }

        @Override
        public void stop() {
            server.close();
        }
    }

    @Singleton
    static class Shop {
        @Locked(value = "a", fenced = false)
        void sell() {}
    }

    @Inject
    @Readiness
    HealthCheck readiness;

    @Test
    void readinessFollowsTheRedisOfTheApplication() {
        await().atMost(Applications.PATIENCE)
                .until(() -> readiness.call().getStatus() == HealthCheckResponse.Status.UP);

        long pid = ConfigProvider.getConfig().getValue("redis.pid", Long.class);
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();

        await().atMost(Applications.PATIENCE)
                .until(() -> readiness.call().getStatus() == HealthCheckResponse.Status.DOWN);
    }
}
