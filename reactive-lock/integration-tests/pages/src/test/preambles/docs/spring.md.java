import io.reactivelock.*;
import io.reactivelock.spring.*;
import io.reactivelock.spring.test.AutoConfigureReactiveLock;
import org.springframework.boot.data.r2dbc.test.autoconfigure.DataR2dbcTest;
import org.springframework.boot.webflux.test.autoconfigure.WebFluxTest;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    LockProfiles profiles;
    Provider provider;
    Orders orders;

    abstract Mono<Order> charge(Order order);
}

record Order(String id) {}

record Receipt(String order) {}

interface Orders {
    Mono<Order> load(String id);

    Mono<Void> report();

    Mono<Void> bill();
}

interface Provider {
    Mono<Receipt> charge(String order);
}

final class PurchaseController {}
