import io.reactivelock.*;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.spring.idempotency.*;
import io.reactivelock.vertx.idempotency.*;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import io.vertx.ext.web.handler.AuthenticationHandler;
import org.springframework.context.annotation.Bean;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.web.bind.annotation.*;
import reactor.core.publisher.Mono;

abstract class Preamble {
    PaymentRepository payments;
    AuthenticationHandler authentication;
}

record Payment(Long id, long cents) {}

interface PaymentRepository extends R2dbcRepository<Payment, Long> {}
