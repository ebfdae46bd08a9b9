package io.reactivelock.kubernetes;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.KubernetesExtension;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@ExtendWith(KubernetesExtension.class)
@Tag("full")
@Tag("delayed")
class KubernetesContractTest
        implements ForeignEntryContract, LockNotesContract, LockListingContract, ShortLivedProcessContract {
    private static TestNamespace namespace;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        namespace = new TestNamespace();
        backend = namespace.backend();
    }

    @AfterAll
    static void close() {
        namespace.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return namespace.backend();
    }

    @Override
    public int locksForSeveralSteps() {
        return LeaseApi.LEASES_PER_PAGE + 1;
    }

    // These three tests send about a thousand requests each, which is too much for the gate.

    @Override
    @Test
    @Tag("nightly")
    @Tag("undelayed") // a page has so many Leases that their delayed requests take minutes
    @DisplayName("O2: a pass reports every held lock of a prefix in several steps, and no released lock")
    public void listsInSteps() {
        LockListingContract.super.listsInSteps();
    }

    @Override
    @Test
    @Tag("nightly")
    @DisplayName("B3: each renewal in a batch gets its own result")
    public void renewsManyAtATime() {
        LockListingContract.super.renewsManyAtATime();
    }

    @Override
    @Test
    @Tag("nightly")
    @DisplayName("D2: exactly one concurrent attempt is granted, and repeating it returns its token")
    public void grantsToOneAtATime() {
        LockListingContract.super.grantsToOneAtATime();
    }

    /** Returns a Lease with a malformed record, and one whose holder never expires. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        String start = "metadata: {name: " + LeaseNames.of(lockName);
        return List.of(
                entry(lockName, start + ", annotations: {reactivelock.io/record: hello}}"),
                entry(lockName, start + "}\nspec: {holderIdentity: without-duration}"));
    }

    private static ForeignEntry entry(String lockName, String manifest) {
        return new ForeignEntry() {
            @Override
            public void put() {
                namespace.create(namespace.leases(), manifest);
            }

            @Override
            public Object read() {
                return namespace.send("GET", lockName, "").body();
            }

            @Override
            public void remove() {
                namespace.delete(lockName);
            }
        };
    }
}
