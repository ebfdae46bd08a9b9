import io.reactivelock.spring.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.*;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

@Configuration
@EnableAutoConfiguration
@Import(Checkout.class)
public class SpringReadme {
    public static void main(String[] arguments) {
        try (var context = SpringApplication.run(
                SpringReadme.class,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--spring.data.redis.url=redis://localhost",
                "--reactive-lock.redis.url=redis://localhost",
                "--spring.r2dbc.url=r2dbc:postgresql://postgres:secret@localhost/postgres",
                "--reactive-lock.defaults.wait-time=2m",
                "--reactive-lock.profiles.payments.lease-time=7m",
                "--reactive-lock.fencing.initialize-schema=always",
                "--management.endpoints.web.exposure.include=locks")) {
            context.getBean(DatabaseClient.class).sql("CREATE TABLE item AS SELECT 'apple' AS sku, 5 AS units").then().block();

            System.out.println(context.getBean(Checkout.class).sell("apple").block()); // prints Item[sku=apple, units=4]
            System.out.println(context.getBean(LockProfiles.class).request("payments", "a").leaseTime()); // prints PT7M
            String port = context.getEnvironment().getProperty("local.server.port");
            System.out.println(WebClient.create("http://127.0.0.1:" + port + "/actuator/locks")
                    .get().retrieve().toBodilessEntity().block().getStatusCode()); // prints 200 OK
        }
        System.exit(0);
    }
}

@Table
record Item(@Id String sku, int units) {
    boolean inStock() {
        return units > 0;
    }

    Item sold() {
        return new Item(sku, units - 1);
    }
}

// include README.md:98
