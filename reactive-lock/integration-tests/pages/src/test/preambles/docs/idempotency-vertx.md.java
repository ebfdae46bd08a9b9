import io.reactivelock.vertx.idempotency.*;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.AuthenticationHandler;
import java.util.Objects;

abstract class Preamble {
    VertxIdempotency idempotency;
    Router router;
    AuthenticationHandler authentication;
    IdempotentWork work;
}
