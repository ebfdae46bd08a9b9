import io.r2dbc.spi.Connection;
import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.recipes.MultiLock;
import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    R2dbcFencingGuard guard;

    abstract Mono<Void> inTransaction(Function<Connection, Mono<Void>> work);

    abstract Mono<Void> debit(Connection connection);
}
