package io.reactivelock.quarkus.internal;

import io.quarkus.arc.lookup.LookupUnlessProperty;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.blocking.internal.BlockingCalls;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import java.time.Duration;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.HealthCheckResponseBuilder;
import org.eclipse.microprofile.health.Readiness;
import reactor.core.publisher.Mono;

/** Pings the lock store, unless the application does not use the client. */
@Readiness
@Singleton
@LookupUnlessProperty(name = LockReadiness.ENABLED, stringValue = "false", lookupIfMissing = true)
@LookupUnlessProperty(name = LockReadiness.ENABLED, stringValue = "False", lookupIfMissing = true)
@LookupUnlessProperty(name = LockReadiness.ENABLED, stringValue = "FALSE", lookupIfMissing = true)
class LockReadiness implements HealthCheck {
    /** Quarkus compares its text exactly, so each usual spelling has an annotation. */
    static final String ENABLED = "management.health.reactive-lock.enabled";

    /** Short, because the caller of the health endpoint waits for the ping. */
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private final Mono<Void> ping;

    LockReadiness(LockUsage usage, Instance<LockClient> locks) {
        this.ping = usage.needsClient() ? Mono.defer(() -> locks.get().ping(LIMIT)) : Mono.empty();
    }

    @Override
    public HealthCheckResponse call() {
        HealthCheckResponseBuilder response = HealthCheckResponse.named("reactiveLock");
        try {
            BlockingCalls.awaitUninterruptibly(ping);
            return response.up().build();
        } catch (LockException e) {
            return response.down().withData("error", e.toString()).build();
        }
    }
}
