package io.reactivelock.hazelcast;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.hazelcast.HazelcastFixture.LEASE;
import static io.reactivelock.hazelcast.HazelcastFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.HazelcastCluster;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class HazelcastBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks, on a client or on a member")
    void nothingBlocks() {
        HazelcastCluster cluster = HazelcastCluster.shared();
        List<HazelcastInstance> instances = Stream.concat(
                        Stream.of(cluster.client()), cluster.members().stream().limit(1))
                .toList();
        for (HazelcastInstance hazelcast : instances) {
            HazelcastLockBackend backend = HazelcastFixture.backend(hazelcast);
            Holder holder = holder();
            Mono<List<RenewalResult>> cycle = Mono.defer(() -> backend.tryAcquire(command("blocking", holder)))
                    .publishOn(Schedulers.parallel())
                    .then(backend.tryAcquire(command("blocking", holder())))
                    .publishOn(Schedulers.parallel())
                    .then(backend.renew(List.of(new Renewal("blocking", holder, LEASE)))
                            .collectList())
                    .publishOn(Schedulers.parallel())
                    .delayUntil(renewed -> backend.release("blocking", holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
