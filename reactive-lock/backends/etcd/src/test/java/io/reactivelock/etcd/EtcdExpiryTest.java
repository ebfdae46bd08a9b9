package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ClientInterceptors;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.testservers.EtcdExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The client deletes an entry when its lease time ends, while its etcd lease and its user key still exist. */
@Tag("full")
class EtcdExpiryTest {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    private static final Duration LEASE = Duration.ofHours(1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final HeldReplies calls = new HeldReplies();
    private final String name = name();
    private final Holder holder = holder();
    private EtcdFixture fixture;
    private EtcdLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new EtcdFixture(ETCD.server());
        backend = EtcdLockBackend.create(List.of(ClientInterceptors.intercept(fixture.newChannel(), calls)))
                .replyTimeout(PATIENCE);
        backend.start(time);
    }

    @AfterEach
    void close() {
        calls.deliver();
        backend.close().block(PATIENCE);
        fixture.close();
    }

    @Test
    @DisplayName("C2: a release returns false while the reply to the expired entry's deletion is outstanding")
    void aReleaseDuringTheDeletionReturnsFalse() {
        expireWithoutReply();

        assertThat(get(backend.release(name, holder))).isFalse();
    }

    @Test
    @DisplayName("C2: a release returns false if the reply to the expired entry's deletion was lost")
    void aReleaseAfterALostDeletionReplyReturnsFalse() {
        expireWithoutReply();
        calls.loseReplies();

        assertThat(get(backend.release(name, holder))).isFalse();
    }

    private void expireWithoutReply() {
        get(backend.tryAcquire(new AcquireCommand(name, holder, LEASE, 0, 1)));
        calls.holdNext(1);
        time.advanceTimeBy(LEASE);
        waitUntil("the entry is deleted", () -> fixture.stored(name).isEmpty());
    }
}
