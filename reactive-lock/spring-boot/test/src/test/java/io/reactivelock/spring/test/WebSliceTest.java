package io.reactivelock.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.webflux.test.autoconfigure.WebFluxTest;
import org.springframework.boot.webtestclient.autoconfigure.AutoConfigureWebTestClient;
import org.springframework.context.annotation.Import;
import org.springframework.test.web.reactive.server.WebTestClient;
import reactor.core.publisher.Mono;

@WebFluxTest(properties = "reactive-lock.profiles.items.lease-time=10m")
@AutoConfigureReactiveLock
@AutoConfigureWebTestClient
@DisplayName("A test of the web slice")
@Tag("full")
@Import(WebSliceTest.Strict.class)
class WebSliceTest {
    @Autowired
    private WebTestClient web;

    @Autowired
    private LockBackend backend;

    @Test
    @DisplayName("has locks in memory, by the application's profiles")
    void hasLocksInMemoryWithTheApplicationsProfiles() {
        assertThat(backend).isInstanceOf(InMemoryLockBackend.class);
        web.get()
                .uri("/items/1/token")
                .exchange()
                .expectStatus()
                .isOk()
                .expectBody(String.class)
                .isEqualTo("item:1 true");
    }

    @Test
    @DisplayName("runs a method with fenced = TRUE without a guard")
    void runsAMethodThatRequiresFencing(@Autowired Strict strict) {
        assertThat(strict.isLocked().block(Duration.ofMinutes(2))).isTrue();
    }

    static class Strict {
        @Locked(name = "item", fenced = Locked.Fencing.TRUE)
        public Mono<Boolean> isLocked() {
            return Mono.deferContextual(
                    context -> Mono.just(Lease.current(context).isPresent()));
        }
    }
}
