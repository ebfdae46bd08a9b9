import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.*;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

abstract class Preamble {
    R2dbcFencingGuard guard;
    DatabaseClient databaseClient;
    TransactionalOperator transactionalOperator;

    abstract Mono<Long> sell();
}

record Stock(@Id String sku, int units) {}
