package io.reactivelock.etcd;

import io.reactivelock.Holder;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.EtcdExtension;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on etcd. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class EtcdClientContractTest implements LockCancellationContract, LockQueueContract {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    /** Warms up, because a JVM's first calls take longer than the tests' leases last. */
    @BeforeAll
    static void warm() {
        try (EtcdFixture fixture = new EtcdFixture(ETCD.server())) {
            Holder holder = EtcdFixture.holder();
            EtcdFixture.get(fixture.backend.enqueue(EtcdFixture.command("warm", holder), EtcdFixture.CHECK));
            EtcdFixture.get(fixture.backend.release("warm", holder));
        }
    }

    /** Long, because calls are slow when all tests write at once on a busy machine. */
    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(4);
    }

    @Override
    public LockBackend backend() {
        return EtcdLockBackend.create(ETCD.server().uri()).replyTimeout(EtcdFixture.PATIENCE);
    }
}
