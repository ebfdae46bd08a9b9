import io.r2dbc.spi.Connection;
import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.recipes.ReadWriteLock;
import java.time.Duration;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    R2dbcFencingGuard guard;

    abstract Mono<Image> render();

    abstract Mono<Image> placeholder();

    abstract Mono<Report> report();

    abstract Mono<Void> change(Connection connection);
}

record Image(byte[] bytes) {}

record Report(String text) {}
