package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.Readiness;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class HandWrittenClientTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("smallrye-health");

    static class Producers {
        @Produces
        @Singleton
        MutinyLockClient locks() {
            return MutinyLockClient.create(LockClient.create(InMemoryLockBackend.create()));
        }
    }

    @Inject
    MutinyLockClient locks;

    @Inject
    @Readiness
    HealthCheck readiness;

    @Test
    void needsNoSettingsOfTheModule() {
        Uni<String> name = locks.withLock(LockRequest.of("a"), lease -> Uni.createFrom().item(lease.name()));

        assertThat(name.await().atMost(Applications.PATIENCE)).isEqualTo("a");
        assertThat(readiness.call().getStatus()).isEqualTo(HealthCheckResponse.Status.UP);
    }
}
