package shop.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.test.AutoConfigureReactiveLock;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.data.r2dbc.test.autoconfigure.DataR2dbcTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webflux.test.autoconfigure.WebFluxTest;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Service;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** The usual tests of an application on R2DBC call its locked methods. */
class R2dbcSlicesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @DynamicPropertySource
    static void database(DynamicPropertyRegistry settings) {
        settings.add("spring.r2dbc.url", PostgresServer.shared()::r2dbcUrl);
    }

    @Nested
    @DataR2dbcTest
    @AutoConfigureReactiveLock
    @Import(Checkout.class)
    class Data {
        @Test
        void advancesTheFence(@Autowired Checkout checkout, @Autowired DatabaseClient sql) {
            assertThat(checkout.sell().block(PATIENCE)).isEqualTo("item:apple");
            assertThat(sql.sql("SELECT 1 FROM fencing_guard WHERE resource = 'item:apple'")
                            .fetch()
                            .one()
                            .block(PATIENCE))
                    .isNotNull();
        }
    }

    @Nested
    @WebFluxTest
    @AutoConfigureReactiveLock
    @Import(Checkout.class)
    class Web {
        @Test
        void takesTheLock(@Autowired WebTestClient web) {
            web.mutate()
                    .responseTimeout(PATIENCE)
                    .build()
                    .post()
                    .uri("/sales")
                    .exchange()
                    .expectBody(String.class)
                    .isEqualTo("item:apple");
        }
    }

    @Nested
    @SpringBootTest(properties = "reactive-lock.store=memory")
    class Whole {
        @Test
        void takesTheLock(@Autowired Checkout checkout) {
            assertThat(checkout.sell().block(PATIENCE)).isEqualTo("item:apple");
        }
    }
}

@SpringBootApplication
class Shop {}

@Service
class Checkout {
    @Locked("item:apple")
    @Transactional
    Mono<String> sell() {
        return FencingGuard.currentLease().map(lease -> lease.name());
    }
}

@RestController
record Counter(Checkout checkout) {
    @PostMapping("/sales")
    Mono<String> sell() {
        return checkout.sell();
    }
}
