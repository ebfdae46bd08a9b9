import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;

public class MutinyReadme {
    record Receipt(int order) {}

    public static void main(String[] arguments) {
        int order = 42;
        // include README.md:65
        // a slow machine can spend the whole wait time on loading classes
        System.out.println(receipt.onFailure().retry().atMost(10).await().indefinitely()); // prints Receipt[order=42]
        locks.close().await().indefinitely();
        System.exit(0);
    }

    static Uni<Receipt> charge(int order) {
        return Uni.createFrom().item(new Receipt(order));
    }
}
