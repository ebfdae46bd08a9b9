import io.r2dbc.spi.*;
import io.reactivelock.*;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;

public class GuardReadme {
    public static void main(String[] arguments) {
        ConnectionFactory connectionFactory = ConnectionFactories.get("r2dbc:postgresql://postgres:secret@localhost/postgres");
        DatabaseClient.create(connectionFactory).sql("CREATE TABLE stock AS SELECT 42 AS item, 5 AS units").then().block();
        // include README.md:7
        locks.connect().then(guard.createSchema()).block();
        FencingToken earlier = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just(lease.token())).block();

        System.out.println("sold " + sold.block()); // prints sold 1
        System.out.println(guard.write("item:42", earlier, connection -> Mono.just("written"))
                .onErrorReturn(StaleTokenException.class, "refused") // prints refused
                .block());
        System.exit(0);
    }
}
