package io.reactivelock.kubernetes;

import static io.reactivelock.kubernetes.TestNamespace.granted;
import static io.reactivelock.testkit.LockBackendContract.newHolder;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testservers.KubernetesExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class KubernetesClientContractTest implements LockCancellationContract {
    private static TestNamespace namespace;

    /** Warms up, because a JVM's first calls take longer than the tests' leases last. */
    @BeforeAll
    static void open() {
        namespace = new TestNamespace();
        granted(namespace.backend(), "warm", newHolder());
    }

    @AfterAll
    static void close() {
        namespace.close();
    }

    @Override
    public LockBackend backend() {
        return namespace.backend();
    }
}
