import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Takes a lock in Redis, and sells one unit in a fenced PostgreSQL transaction. */
public class Shop {
    public static void main(String[] args) {
        String redis = System.getenv().getOrDefault("REDIS_URL", "redis://localhost");
        String database = System.getenv()
                .getOrDefault("DB_URL", "r2dbc:postgresql://postgres:secret@localhost/postgres");

        LockClient locks = LockClient.create(RedisLockBackend.create(redis));
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(ConnectionFactories.get(database));
        guard.createSchema().block();   // creates the guard's tables if they are missing

        LockRequest request = LockRequest.of("item:42").maxHold(Duration.ofMinutes(5));   // stops work that hangs
        Mono<Long> sale = guard.lockAndWrite(locks, request, connection -> sell(connection));

        System.out.println("Sold: " + sale.block());   // a WebFlux handler would return the Mono instead
        locks.close().block();
    }

    static Mono<Long> sell(Connection connection) {
        return run(connection, "CREATE TABLE IF NOT EXISTS stock AS SELECT 42 AS item, 10 AS units")
                .then(run(connection, "UPDATE stock SET units = units - 1 WHERE item = 42 AND units > 0"));
    }

    static Mono<Long> run(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute()).flatMap(Result::getRowsUpdated).last(0L);
    }
}
