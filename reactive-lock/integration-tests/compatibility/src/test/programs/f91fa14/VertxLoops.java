import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.*;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.*;
import io.vertx.core.*;
import java.time.Duration;

public class VertxLoops {
    public static void main(String[] arguments) {
        // as the page says for a class path with a native transport
        System.setProperty("io.lettuce.core.epoll", "false");
        System.setProperty("io.lettuce.core.kqueue", "false");
        Vertx vertx = Vertx.vertx();
        // include docs/vertx.md:60
        LockRequest request = LockRequest.of("order:42").waitTime(Duration.ofMinutes(2));
        int order = 42;
        Future<String> charged =
        // include docs/vertx-shared-data.md:33
        System.out.println(charged.await()); // prints charged 42
        System.exit(0);
    }

    static Future<String> charge(int order, FencingToken token) {
        return Future.succeededFuture("charged " + order);
    }

    static void stop(LeaseLoss.Reason reason) {
        System.exit(1);
    }
}
