import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.*;
import io.reactivelock.fencing.sqlserver.SqlServerFencingGuard;
import reactor.core.publisher.Mono;

abstract class Preamble {
    ConnectionFactory pool;
    LockClient locks;

    abstract Mono<Long> sell(Connection connection);
}
