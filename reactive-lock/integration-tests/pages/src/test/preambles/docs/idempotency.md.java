import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.spring.idempotency.*;
import io.reactivelock.vertx.idempotency.*;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.AuthenticationHandler;
import java.util.Objects;
import org.springframework.context.annotation.Bean;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    R2dbcFencingGuard guard;
    DatabaseClient databaseClient;
    TransactionLock transactionLock;
    PaymentRepository payments;
    Payment payment;
    VertxIdempotency idempotency;
    Router router;
    AuthenticationHandler authentication;
    IdempotentWork work;
}

record Payment(Long id, long cents) {}

interface PaymentRepository extends R2dbcRepository<Payment, Long> {}
