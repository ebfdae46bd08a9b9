package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Runs the backend under BlockHound, from its first call on. (G1) */
@Tag("nightly")
class ZooKeeperBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: no call blocks, from opening a session to closing it")
    void neverBlocksFromOpeningToClosing() {
        try (ZooKeeperEnsemble server = ZooKeeperEnsemble.start(1)) {
            // with the default session, a slow reply shortens a lease of 30 s
            ZooKeeperLockBackend backend =
                    ZooKeeperLockBackend.create(server.connectString()).sessionTimeout(Duration.ofMinutes(4));
            Holder holder = holder();
            Mono<List<RenewalResult>> cycle = Mono.defer(() -> backend.enqueue(command("a", holder), CHECK))
                    .then(backend.tryAcquire(command("a", holder())))
                    .then(backend.enqueue(command("a", holder()), CHECK))
                    .then(backend.renew(List.of(new Renewal("a", holder, LEASE)))
                            .collectList())
                    .delayUntil(renewed -> backend.release("a", holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
