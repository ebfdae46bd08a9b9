package io.reactivelock.spring.example;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webtestclient.autoconfigure.AutoConfigureWebTestClient;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.web.reactive.server.WebTestClient;

/** The requests that must work in every profile. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@AutoConfigureWebTestClient(timeout = "2m")
@DirtiesContext // stops the schedules after each class
abstract class ProfileContract {
    @Autowired
    private WebTestClient http;

    @Test
    void isHealthy() {
        http.get().uri("/actuator/health").exchange().expectStatus().isOk();
    }

    @Test
    void sellsAnItem() {
        http.post()
                .uri("/items/4711/purchase")
                .exchange()
                .expectBody(Product.class)
                .isEqualTo(new Product("4711", 149));
    }

    @Test
    void shipsAnOrder() {
        String order = "/orders/" + UUID.randomUUID();

        http.put().uri(order + "?sku=4711").exchange().expectStatus().isOk();

        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> http.get()
                        .uri(order)
                        .exchange()
                        .expectBody()
                        .jsonPath("$.shipped")
                        .isEqualTo(true));
    }

    @Test
    void storesAReview() {
        http.post()
                .uri("/items/4711/reviews?comment=Tasty")
                .exchange()
                .expectStatus()
                .isOk();

        http.get().uri("/items/4711/reviews").exchange().expectBody().json("[\"Tasty\"]");
    }
}
