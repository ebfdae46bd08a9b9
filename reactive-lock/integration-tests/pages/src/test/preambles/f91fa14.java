import io.lettuce.core.RedisClient;
import io.lettuce.core.cluster.RedisClusterClient;
import io.reactivelock.*;
import io.reactivelock.redis.*;
import io.reactivelock.spi.*;
import io.reactivelock.testkit.*;
import java.time.Duration;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

abstract class Preamble {
    RedisClient redisClient;
    int order;
    abstract Mono<Receipt> charge(int order);
    abstract Mono<Void> neverEnding();
}

record Receipt() {}
