import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.*;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import reactor.core.publisher.Mono;

abstract class Preamble {
    StatefulRedisConnection<String, String> connection;
    LockClient locks;

    abstract Mono<Long> readStock();
}
