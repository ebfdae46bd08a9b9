package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.LossSignalsContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.EtcdExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class EtcdContractTest
        implements WaitQueueContract,
                LossSignalsContract,
                LockNotesContract,
                ForeignEntryContract,
                DirectoryQueueContract,
                LockListingContract,
                ShortLivedProcessContract {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    private static EtcdFixture fixture;

    @BeforeAll
    static void open() {
        fixture = new EtcdFixture(ETCD.server());
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return fixture.backend;
    }

    @Override
    public LockBackend another() {
        return fixture.otherBackend();
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(1);
    }

    @Override
    public int locksForSeveralSteps() {
        return 110;
    }

    @Override
    public void endLease(String name) {
        fixture.endLease(name);
    }

    /** Returns an entry without an etcd lease, an entry without a holder, and a last token that is not a number. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        String entry = "lock/" + lockName + "\0" + holder();
        return List.of(
                entry(lockName, entry, "31"),
                entry(lockName, "lock/" + lockName + "\0me", "31"),
                entry(lockName, "lock/" + lockName + "\1", "high"));
    }

    @Test
    @DisplayName("G11: under onErrorContinue, a malformed note is an error, not an absent note")
    void reportsAMalformedNoteUnderOnErrorContinue() {
        String name = LockBackendContract.newName();
        LockNotes notes = backend().notes().orElseThrow();
        fixture.put("lock/" + name + "\2", "mine", 0);

        assertThatThrownBy(() -> time().await(notes.read(name).onErrorContinue((e, value) -> {})))
                .isInstanceOf(LockBackendException.class);
    }

    @Test
    @DisplayName("C4: the cancelled gRPC context of the subscribing thread does not cancel a release")
    void ignoresTheSubscribersContext() throws Exception {
        String name = LockBackendContract.newName();
        Holder holder = holder();
        time().await(backend().tryAcquire(EtcdFixture.command(name, holder)));

        try (Context.CancellableContext ended = Context.ROOT.withCancellation()) {
            ended.cancel(null);
            Boolean released = ended.call(() -> time().await(backend().release(name, holder)));
            assertThat(released).isTrue();
        }
    }

    private static ForeignEntry entry(String lockName, String key, String value) {
        return new ForeignEntry() {
            @Override
            public void put() {
                fixture.put(key, value, 0);
            }

            @Override
            public Object read() {
                return fixture.stored(lockName);
            }

            @Override
            public void remove() {
                fixture.delete(key);
            }
        };
    }
}
