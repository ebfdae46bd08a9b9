package io.reactivelock.quorum;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.test.scheduler.VirtualTimeScheduler;

class QuorumContractTest {
    private static final Map<RedisServer, String> URIS = new ConcurrentHashMap<>();

    @Nested
    class OfThreeOnVirtualTime implements LockNotesContract {
        private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
        private final LockBackend[] servers = Stream.generate(() -> InMemoryLockBackend.create(scheduler))
                .limit(3)
                .toArray(LockBackend[]::new);
        private final LockBackend backend = another();

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend another() {
            LockBackend another = QuorumLockBackend.of(servers);
            another.start(scheduler);
            return another;
        }

        @Override
        public ContractTime time() {
            return ContractTime.virtual(scheduler);
        }
    }

    /** The gatekeeper and one other server are down. */
    @Nested
    class OfFiveWithTwoDown implements LockNotesContract {
        private final LockBackend[] servers = {
            new DeadBackend(),
            InMemoryLockBackend.create(),
            InMemoryLockBackend.create(),
            new DeadBackend(),
            InMemoryLockBackend.create()
        };
        private final LockBackend backend = another();

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend another() {
            return QuorumLockBackend.of(servers).replyTimeout(Duration.ofMinutes(1));
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("full")
    @Tag("delayed")
    class OfThreeRedisServers implements LockNotesContract, ShortLivedProcessContract {
        private static List<RedisServer> servers = List.of();
        private static LockBackend backend;

        @BeforeAll
        static void open() {
            servers = Stream.generate(RedisServer::start).limit(3).toList();
            backend = onRedis(servers);
        }

        @AfterAll
        static void close() {
            backend.close().block(PATIENCE);
            servers.forEach(RedisServer::close);
        }

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend another() {
            return onRedis(servers);
        }
    }

    private static String uri(RedisServer server) {
        return "redis://" + ReplyDelay.address(server.host(), server.port());
    }

    /** Returns a quorum with a reply timeout that suits a busy machine. */
    static LockBackend onRedis(List<RedisServer> servers) {
        return QuorumLockBackend.of(servers.stream()
                        .map(server -> RedisLockBackend.create(URIS.computeIfAbsent(server, QuorumContractTest::uri)))
                        .toArray(LockBackend[]::new))
                .replyTimeout(Duration.ofMinutes(1));
    }
}
