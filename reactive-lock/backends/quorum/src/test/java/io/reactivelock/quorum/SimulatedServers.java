package io.reactivelock.quorum;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** In-memory servers with separate clocks, on one virtual time. */
final class SimulatedServers {
    static final Duration LEASE = Duration.ofSeconds(10);
    static final Duration REPLY_TIMEOUT = Duration.ofMillis(500);

    final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    final ContractTime contractTime = ContractTime.virtual(time);
    final List<SkewedClock> clocks;
    final List<InMemoryLockBackend> servers;

    SimulatedServers(int count) {
        clocks = Stream.generate(() -> new SkewedClock(time)).limit(count).toList();
        servers = clocks.stream().map(InMemoryLockBackend::create).toList();
    }

    /** Returns one client's connections to all servers, in order. */
    List<FaultyLockBackend> connect() {
        return servers.stream()
                .map(server -> FaultyLockBackend.around(server, time))
                .toList();
    }

    LockBackend quorum(List<? extends LockBackend> connections) {
        LockBackend quorum =
                QuorumLockBackend.of(connections.toArray(LockBackend[]::new)).replyTimeout(REPLY_TIMEOUT);
        quorum.start(time);
        return quorum;
    }

    static void always(FaultyLockBackend connection, LockFault... faults) {
        for (LockOperation operation : LockOperation.values()) {
            connection.always(operation, faults);
        }
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    AttemptResult tryAcquire(LockBackend backend, String name, Holder holder) {
        return await(backend.tryAcquire(command(name, holder)));
    }

    /** Returns the token of a grant. Any other result fails the test. */
    long token(LockBackend backend, String name, Holder holder) {
        return ((Granted) tryAcquire(backend, name, holder)).token();
    }

    boolean renew(LockBackend backend, String name, Holder holder) {
        return await(backend.renew(List.of(new Renewal(name, holder, LEASE))).single())
                instanceof RenewalResult.Renewed;
    }

    <T> T await(Mono<T> value) {
        return contractTime.await(value);
    }

    long nanos() {
        return time.now(TimeUnit.NANOSECONDS);
    }

    /** Returns the indexes of the servers at which the lock is held. */
    List<Integer> heldAt(String name) {
        return IntStream.range(0, servers.size())
                .filter(i -> servers.get(i).heldBy(name).isPresent())
                .boxed()
                .toList();
    }
}
