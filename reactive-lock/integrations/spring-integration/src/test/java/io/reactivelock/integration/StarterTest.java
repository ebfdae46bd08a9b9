package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.RedisServer;
import java.util.UUID;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;

@Tag("nightly")
@DisplayName("A LeaseLockRegistry on the client of the Spring Boot starter")
class StarterTest {
    private static final String PREFIX = "boot-" + UUID.randomUUID();

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Leading {
        @Bean
        LeaseLockRegistry lockRegistry(LockClient locks) {
            return LeaseLockRegistry.create(locks, LockRequest.of(PREFIX).leaseTime(PATIENCE.multipliedBy(2)));
        }

        /** Asks for the generic type that Spring's own registries have. */
        @Bean
        LockRegistryLeaderInitiator initiator(ExpirableLockRegistry<DistributedLock> registry) {
            return new LockRegistryLeaderInitiator(registry);
        }
    }

    @Test
    @DisplayName("elects a leader, whose shutdown frees the lock for the next instance")
    void electsALeaderAndFreesTheLockOnShutdown() {
        for (int instance = 0; instance < 2; instance++) {
            try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Leading.class)
                    .bannerMode(Banner.Mode.OFF)
                    .registerShutdownHook(false)
                    .properties("spring.data.redis.url=" + RedisServer.shared().uri())
                    .run()) {
                LockRegistryLeaderInitiator initiator = context.getBean(LockRegistryLeaderInitiator.class);
                waitUntil(() -> initiator.getContext().isLeader());
                assertThat(context.getBean(LockClient.class)
                                .tryAcquire(LockRequest.of(PREFIX + ":leader"))
                                .blockOptional(PATIENCE))
                        .isEmpty();
            }
        }
    }
}
