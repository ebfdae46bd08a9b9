package io.reactivelock.kubernetes;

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
@Tag("delayed")
class KubernetesClientContractTest implements LockCancellationContract {
    private static TestNamespace namespace;

    @BeforeAll
    static void open() {
        namespace = new TestNamespace();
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
