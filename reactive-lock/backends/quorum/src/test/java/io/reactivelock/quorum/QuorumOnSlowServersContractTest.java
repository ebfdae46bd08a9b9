package io.reactivelock.quorum;

import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockClientContract;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * Runs the client's contracts on three servers. One is dead, and one answers its first request late, as on an
 * overloaded machine.
 */
@Tag("full")
class QuorumOnSlowServersContractTest implements LockClientContract, LockCancellationContract {
    private final SimulatedServers servers = new SimulatedServers(3);

    @Override
    public LockBackend backend() {
        List<FaultyLockBackend> connections = servers.connect();
        SimulatedServers.always(connections.get(1), LockFault.refuse(Kind.TRANSIENT));
        connections.get(2).next(LockOperation.TRY_ACQUIRE, LockFault.delayRequest(Duration.ofSeconds(2)));
        return QuorumLockBackend.of(connections.toArray(LockBackend[]::new)).replyTimeout(Duration.ofSeconds(10));
    }

    @Override
    public ContractTime time() {
        return servers.contractTime;
    }
}
