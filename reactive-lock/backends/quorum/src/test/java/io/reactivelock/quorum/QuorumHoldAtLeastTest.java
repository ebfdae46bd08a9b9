package io.reactivelock.quorum;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.quorum.SimulatedServers.LEASE;
import static io.reactivelock.quorum.SimulatedServers.REPLY_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** A client shortens a long lease when its job ends. One vote that stays long can keep all clients from the lock. */
class QuorumHoldAtLeastTest {
    private static final Duration AT_LEAST = Duration.ofSeconds(5);
    private static final Duration SHORTLY_AFTER = AT_LEAST.multipliedBy(2);

    private final SimulatedServers servers = new SimulatedServers(3);
    private final List<FaultyLockBackend> connections = servers.connect();
    private final LockClient client = LockClient.create(
            servers.quorum(connections), LockClientOptions.defaults().scheduler(servers.time));

    @AfterEach
    void close() {
        connections.forEach(FaultyLockBackend::heal);
        servers.await(client.close().thenReturn(true));
    }

    @Test
    @DisplayName("C10: a job ends after the slowest answering server has shortened its vote")
    void waitsForTheSlowestServer() {
        Duration delay = REPLY_TIMEOUT.dividedBy(2);
        connections.get(0).next(LockOperation.RENEW, LockFault.delayRequest(delay));
        long begun = servers.nanos();

        runJob();

        assertThat(Duration.ofNanos(servers.nanos() - begun)).isGreaterThanOrEqualTo(delay);
    }

    @Test
    @DisplayName("C10: a server that misses the shortening after the majority has answered is asked again")
    void repeatsAfterTheMajority() {
        connections.get(2).next(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));

        runJob();

        assertHeldEverywhereAndThenNowhere();
    }

    @Test
    @DisplayName("C10: a vote that arrives after the shortening is shortened too")
    void shortensALateVote() {
        connections.get(2).next(LockOperation.TRY_ACQUIRE, LockFault.delayRequest(Duration.ofSeconds(1)));
        connections.get(2).next(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));

        runJob();

        assertHeldEverywhereAndThenNowhere();
    }

    @Test
    @DisplayName("C10: a server that has rejected the shortening before its vote arrived keeps no long vote")
    void shortensAVoteThatWasOvertaken() {
        connections.get(2).next(LockOperation.TRY_ACQUIRE, LockFault.delayRequest(Duration.ofSeconds(1)));

        runJob();

        assertHeldEverywhereAndThenNowhere();
    }

    @Test
    @DisplayName("B1: a repeated shortening does not cut a vote that a later renewal has lengthened")
    void yieldsToALaterRenewal() {
        LockBackend quorum = servers.quorum(connections);
        Holder holder = holder();
        servers.token(quorum, "job", holder);
        connections.get(2).next(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
        servers.await(
                quorum.renew(List.of(new Renewal("job", holder, REPLY_TIMEOUT))).single());

        assertThat(servers.renew(quorum, "job", holder)).isTrue();

        servers.time.advanceTimeBy(LEASE.dividedBy(2));
        assertThat(servers.heldAt("job")).containsExactly(0, 1, 2);
    }

    private void runJob() {
        LockRequest job =
                LockRequest.of("job").leaseTime(Duration.ofMinutes(10)).holdAtLeast(AT_LEAST);
        servers.await(client.withLock(job, lease -> Mono.just("done")));
    }

    private void assertHeldEverywhereAndThenNowhere() {
        servers.time.advanceTimeBy(AT_LEAST.dividedBy(2));
        assertThat(servers.heldAt("job")).containsExactly(0, 1, 2);
        servers.time.advanceTimeBy(SHORTLY_AFTER);
        assertThat(servers.heldAt("job")).isEmpty();
    }
}
