import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spring.Fenced;
import io.reactivelock.spring.Locked;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

abstract class Preamble {
    Order order;

    abstract Mono<Receipt> pay(Order order);
}

record Order(String id) {}

record Receipt(String operation) {}

@Table
record Item(@Id String sku, int units) {
    boolean inStock() {
        return units > 0;
    }

    Item sold() {
        return new Item(sku, units - 1);
    }
}
