import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.*;
import io.reactivelock.spring.idempotency.Idempotent;
import io.reactivelock.spring.test.AutoConfigureReactiveLock;
import java.time.LocalDate;
import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.r2dbc.test.autoconfigure.DataR2dbcTest;
import org.springframework.context.annotation.Bean;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.repository.reactive.ReactiveCrudRepository;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import reactor.core.publisher.Mono;

// the application's objects
abstract class Preamble {
    Invoices invoices;
    Payments payments;
    LockClient locks;
    LockProfiles profiles;
    R2dbcFencingGuard guard;
    Order order;
    Orders orders;
    Stocks stock;

    abstract Mono<Order> charge(Order order);
}

record Order(String id) {}

record Stock(@Id String sku, int units) {}

interface Orders {
    Mono<Order> load(String id);

    Mono<Void> bill();

    Mono<Void> report();
}

interface Stocks {
    Mono<Integer> take(String sku, int n);

    Mono<Void> takeAll(List<String> skus);
}

record Payment(long cents) {}

interface Payments {
    Mono<Payment> save(Payment payment);
}

record Plan(String tenant, int exports) {}

interface Invoices {
    Mono<Void> create(String tenant, LocalDate day);

    Mono<Void> export(String tenant);
}
