package io.reactivelock.quorum;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockClientContract;
import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on three Redis servers, of which one is dead. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
class QuorumClientContractTest implements LockClientContract, LockCancellationContract {
    private static List<RedisServer> servers = List.of();

    @BeforeAll
    static void start() {
        servers = Stream.generate(RedisServer::start).limit(3).toList();
        servers.get(1).kill();
    }

    @AfterAll
    static void stop() {
        servers.forEach(RedisServer::close);
    }

    @Override
    public LockBackend backend() {
        return QuorumContractTest.onRedis(servers);
    }
}
