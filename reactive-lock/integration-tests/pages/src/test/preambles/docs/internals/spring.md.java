import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

abstract class Preamble {
    R2dbcFencingGuard guard;
    DatabaseClient databaseClient;
    TransactionalOperator transactionalOperator;

    abstract Mono<Long> sell();
}
