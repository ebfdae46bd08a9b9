import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Scanner;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An application on f91fa14. Reads a command and a lock name from each line, and prints "= " and a number. */
public class OldInstance {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final Holder HOLDER = new Holder(1, 1);

    public static void main(String[] arguments) {
        RedisClient client = RedisClient.create(arguments[0]);
        RedisReactiveCommands<String, String> redis = client.connect().reactive();
        RedisLockBackend backend = RedisLockBackend.create(client);
        LockClient locks = LockClient.create(confirmingHandOffs(backend));
        for (Scanner in = new Scanner(System.in); in.hasNext(); ) {
            String command = in.next();
            String name = in.next();
            Mono<Long> answer = switch (command) {
                case "try" -> backend.tryAcquire(new AcquireCommand(name, HOLDER, LONG, in.nextLong(), in.nextInt()))
                        .map(OldInstance::token);
                case "enqueue" -> backend.enqueue(new AcquireCommand(name, HOLDER, LONG, 0, 1), LONG)
                        .map(OldInstance::token);
                case "release" -> backend.release(name, HOLDER).map(freed -> freed ? 1L : 0L);
                case "count" -> Flux.range(0, in.nextInt()).flatMap(i -> increment(locks, redis, name), 3).count();
                default -> throw new IllegalArgumentException(command);
            };
            System.out.println("= " + answer.block());
        }
        System.exit(0);
    }

    /** This release has a fixed claim time of one second. On a busy machine, an unconfirmed hand-off could expire during the work. */
    private static LockBackend confirmingHandOffs(RedisLockBackend backend) {
        Flux<WaitSignal> signals = backend.signals()
                .map(signal -> signal instanceof WaitSignal.HandOff handOff ? new WaitSignal.Turn(handOff.holder()) : signal);
        return (LockBackend) Proxy.newProxyInstance(
                OldInstance.class.getClassLoader(),
                new Class<?>[] {LockBackend.class, WaitQueue.class},
                (proxy, method, values) -> method.getName().equals("signals") ? signals : method.invoke(backend, values));
    }

    private static Mono<Long> increment(LockClient locks, RedisReactiveCommands<String, String> redis, String name) {
        return locks.withLock(LockRequest.of(name).leaseTime(LONG).waitTime(LONG), lease -> redis.get(name)
                .flatMap(value -> redis.set(name, Long.toString(Long.parseLong(value) + 1)))
                .then(redis.rpush(name + ":tokens", Long.toString(lease.token().value()))));
    }

    private static long token(AttemptResult result) {
        return result instanceof AttemptResult.Granted granted ? granted.token() : 0;
    }
}
