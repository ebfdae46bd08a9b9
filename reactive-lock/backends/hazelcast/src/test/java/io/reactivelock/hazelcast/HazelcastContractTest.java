package io.reactivelock.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.cp.IAtomicReference;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockDirectoryContract;
import io.reactivelock.testservers.HazelcastCluster;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the backend's contracts on a client, with a member as the second backend if one runs in this JVM. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class HazelcastContractTest implements ForeignEntryContract, LockDirectoryContract {
    private static HazelcastInstance client;
    private static HazelcastLockBackend backend;

    @BeforeAll
    static void open() {
        client = HazelcastCluster.shared().client();
        backend = HazelcastFixture.backend(client);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return HazelcastFixture.backend(
                HazelcastCluster.shared().members().stream().findAny().orElse(client));
    }

    /** Returns another application's text, a record with an invalid holder, and a number. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        IAtomicReference<Object> reference = client.getCPSubsystem()
                .getAtomicReference(URLEncoder.encode(lockName, StandardCharsets.UTF_8) + "@reactive-lock");
        return Stream.<Object>of("mine", "1 me 1 1 1 -", 42)
                .map(value -> entry(reference, value))
                .toList();
    }

    private static ForeignEntry entry(IAtomicReference<Object> reference, Object value) {
        return new ForeignEntry() {
            @Override
            public void put() {
                reference.set(value);
            }

            @Override
            public Object read() {
                return reference.get();
            }

            @Override
            public void remove() {
                reference.clear();
            }
        };
    }
}
