package io.reactivelock.hazelcast;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.hazelcast.HazelcastFixture.LEASE;
import static io.reactivelock.hazelcast.HazelcastFixture.command;
import static io.reactivelock.hazelcast.HazelcastFixture.name;
import static io.reactivelock.hazelcast.HazelcastFixture.untilAnswered;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.HazelcastCluster;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Tests members that die, and members without a CP subsystem. */
@Tag("nightly")
class HazelcastMembersTest {
    @Test
    @DisplayName("D1: a lock stays held when a member is killed; without a majority, the error names the remedy")
    void survivesTheLossOfOneMember() {
        try (HazelcastCluster cluster = HazelcastCluster.start(3)) {
            HazelcastLockBackend backend = HazelcastFixture.backend(cluster.client());
            String name = name();
            Holder holder = holder();
            long token = token(get(backend.tryAcquire(command(name, holder))));

            cluster.members().get(0).getLifecycleService().terminate();

            assertThat(get(untilAnswered(backend.tryAcquire(command(name, holder())))))
                    .isInstanceOf(Busy.class);
            assertThat(get(untilAnswered(backend.renew(List.of(new Renewal(name, holder, LEASE)))
                            .single())))
                    .isEqualTo(new RenewalResult.Renewed(holder, LEASE));
            assertThat(get(untilAnswered(backend.release(name, holder)))).isTrue();
            assertThat(token(get(untilAnswered(backend.tryAcquire(command(name, holder()))))))
                    .isGreaterThan(token);

            cluster.members().get(1).getLifecycleService().terminate();

            HazelcastLockBackend survivor =
                    HazelcastLockBackend.create(cluster.members().get(2));
            // the former leader can reject the first requests, as it steps down
            Mono<?> attempt = survivor.tryAcquire(command(name, holder()))
                    .retryWhen(Retry.indefinitely().filter(e -> e.getCause() != null));
            assertThatThrownBy(() -> get(attempt))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.kind()).isEqualTo(Kind.UNKNOWN))
                    .hasMessageContainingAll("rolling restart", "promoteToCPMember()", "reset()");
        }
    }

    @Test
    @DisplayName("D3: the unsafe mode, in which a failover can grant a lock twice, is refused on members and "
            + "on clients")
    void refusesTheUnsafeMode() {
        try (HazelcastCluster cluster = HazelcastCluster.start(1)) {
            for (var hazelcast : List.of(cluster.members().get(0), cluster.client())) {
                assertThatThrownBy(() -> get(HazelcastFixture.backend(hazelcast).tryAcquire(command(name(), holder()))))
                        .isInstanceOfSatisfying(
                                LockBackendException.class,
                                e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT))
                        .hasMessageContaining("CP Subsystem is not enabled");
            }
        }
    }
}
