package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Kills members of an ensemble of three servers. */
@Tag("nightly")
class ZooKeeperEnsembleTest {
    @Test
    @DisplayName("A9, D1: a lock keeps its one holder when the leader dies, and no lock is granted without a quorum")
    void keepsLocksThroughAFailoverAndGrantsNoneWithoutAQuorum() {
        try (ZooKeeperEnsemble servers = ZooKeeperEnsemble.start(3)) {
            waitUntil("a leader", () -> servers.leader().isPresent());
            ZooKeeperLockBackend backend = ZooKeeperLockBackend.create(servers.connectString());
            ZooKeeperLockBackend other = ZooKeeperLockBackend.create(servers.connectString());
            Holder holder = holder();
            long token = token(get(untilAnswered(backend.enqueue(command("a", holder), CHECK))));

            int leader = servers.leader().orElseThrow();
            servers.kill(leader);

            assertThat(get(untilAnswered(backend.renew(List.of(new Renewal("a", holder, LEASE)))
                            .single())))
                    .isInstanceOf(RenewalResult.Renewed.class);
            assertThat(get(untilAnswered(other.tryAcquire(command("a", holder())))))
                    .isInstanceOf(Busy.class);
            assertThat(get(untilAnswered(backend.release("a", holder)))).isTrue();
            Holder next = holder();
            assertThat(token(get(untilAnswered(other.tryAcquire(command("a", next))))))
                    .isGreaterThan(token);

            int second = servers.leader().orElseThrow();
            servers.kill(second);
            assertThat(get(backend.tryAcquire(command("b", holder()))
                            .map(answer -> "answered")
                            .onErrorReturn(LockBackendException.class, "failed")
                            .timeout(Duration.ofSeconds(3), Mono.just("no answer"))))
                    .isNotEqualTo("answered");

            servers.restart(leader);
            assertThat(get(untilAnswered(other.release("a", next)))).isTrue();
            Mono.when(backend.close(), other.close()).block(PATIENCE);
        }
    }

    private static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(20))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }
}
