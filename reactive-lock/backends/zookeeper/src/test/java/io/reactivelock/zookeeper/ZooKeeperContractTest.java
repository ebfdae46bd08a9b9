package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.LossSignalsContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.ZooKeeperExtension;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.util.retry.Retry;

@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class ZooKeeperContractTest
        implements WaitQueueContract,
                ForeignEntryContract,
                LossSignalsContract,
                LockNotesContract,
                DirectoryQueueContract,
                LockListingContract,
                ShortLivedProcessContract {
    @RegisterExtension
    static final ZooKeeperExtension ZOOKEEPER = new ZooKeeperExtension();

    /** Allows leases of up to seven minutes. */
    private static final Duration SESSION = Duration.ofMinutes(10);

    private static ZooKeeperFixture fixture;
    private static ZooKeeperLockBackend backend;

    private Duration leaseTime = WaitQueueContract.super.leaseTime();

    @BeforeAll
    static void open() {
        fixture = new ZooKeeperFixture(ZOOKEEPER.ensemble());
        backend = ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString())
                .sessionTimeout(SESSION);
    }

    @AfterAll
    static void close() {
        backend.close().block(PATIENCE);
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString()).sessionTimeout(SESSION);
    }

    @Override
    public Duration leaseTime() {
        return leaseTime;
    }

    @Test
    @Override
    @DisplayName("C10: a lease survives the closing of its backend and expires after its lease time")
    public void keepsALeaseWhoseBackendWasClosed() {
        leaveTimeForANewSession();
        WaitQueueContract.super.keepsALeaseWhoseBackendWasClosed();
    }

    @Test
    @Override
    @DisplayName("H20: a process that tries once takes an expired lock; it takes no lock before its end")
    public void servesAProcessThatTriesOnce() {
        leaveTimeForANewSession();
        ShortLivedProcessContract.super.servesAProcessThatTriesOnce();
    }

    /** A closing backend gives its lease to a new session, which has only the rest of the lease time to connect. */
    private void leaveTimeForANewSession() {
        leaseTime = Duration.ofSeconds(2);
    }

    /** Outlasts a test, and stays well below the session's limit. */
    @Override
    public Duration longLeaseTime() {
        return Duration.ofMinutes(3);
    }

    @Override
    public int locksForSeveralSteps() {
        return 110;
    }

    /** A stand-in lasts for the servers' longest session, so the operator's handles get a short one instead. */
    @Test
    @Override
    @DisplayName("O3: a revoked lock outlasts its operator and its remaining time, and then becomes free by itself")
    public void freesARevokedLockAtTheEndOfItsLease() {
        String name = LockBackendContract.newName();
        time().await(backend.tryAcquire(
                new AcquireCommand(name, holder(), SESSION.multipliedBy(2).dividedBy(3), 0, 1)));
        ZooKeeperLockBackend operator = ZooKeeperLockBackend.create(
                (timeout, watcher) -> new ZooKeeper(ZOOKEEPER.ensemble().connectString(), 4_000, watcher));
        LockDirectory directory = operator.directory().orElseThrow();
        // A slow machine can miss such a short session. The operator then asks again, as its error tells it to.
        Retry again =
                Retry.indefinitely().filter(e -> e instanceof LockBackendException failure && failure.isTransient());
        ListedHold hold =
                time().await(directory.inspect(name).retryWhen(again)).holds().get(0);

        long before = time().nanos();
        time().await(directory
                .revoke(name, hold)
                .retryWhen(again)
                .then(operator.close())
                .thenReturn(true));

        waitUntil("a free lock", () -> fixture.nodes(name).isEmpty());
        assertThat(Duration.ofNanos(time().nanos() - before)).isGreaterThanOrEqualTo(hold.remaining());
    }

    @Override
    public void endLease(String name) {
        fixture.removeNodes(name);
    }

    /** Returns a container with foreign data, and a container with a foreign child. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        String path = LockQueue.container(lockName);
        return List.of(entry(path, List.of(), "mine"), entry(path, List.of(path + "/mine"), ""));
    }

    @Test
    @DisplayName("G11: under onErrorContinue, a malformed note is an error, not an absent note")
    void reportsAMalformedNoteUnderOnErrorContinue() {
        String name = LockBackendContract.newName();
        LockNotes notes = backend().notes().orElseThrow();
        time().await(notes.write(name, 1, "text", SESSION));
        ZooKeeperFixture.call(() -> fixture.admin.setData(NotePath.of(name).node(), "mine".getBytes(UTF_8), -1));

        assertThatThrownBy(() -> time().await(notes.read(name).onErrorContinue((e, value) -> {})))
                .isInstanceOf(LockBackendException.class);
    }

    private static ForeignEntry entry(String path, List<String> children, String data) {
        return new ForeignEntry() {
            @Override
            public void put() {
                fixture.create(path, data, CreateMode.PERSISTENT);
                children.forEach(child -> fixture.create(child, "", CreateMode.PERSISTENT));
            }

            @Override
            public Object read() {
                return ZooKeeperFixture.call(() -> {
                    Stat stat = new Stat();
                    return new String(fixture.admin.getData(path, false, stat), UTF_8)
                            + stat
                            + fixture.admin.getChildren(path, false);
                });
            }

            @Override
            public void remove() {
                children.forEach(child -> ZooKeeperFixture.call(() -> {
                    fixture.admin.delete(child, -1);
                    return true;
                }));
                ZooKeeperFixture.call(() -> {
                    fixture.admin.delete(path, -1);
                    return true;
                });
            }
        };
    }
}
