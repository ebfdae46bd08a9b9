import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.spring.*;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import reactor.core.publisher.Mono;

abstract class Preamble {
    Warehouse warehouse;
}

interface Warehouse {
    Mono<Void> ship(String sku, FencingToken token);
}

record Stock(@Id String sku, int units) {}
