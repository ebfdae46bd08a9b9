package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.etcd.EtcdFixture.CHECK;
import static io.reactivelock.etcd.EtcdFixture.LEASE;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.EtcdExtension;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class EtcdBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        try (EtcdFixture fixture = new EtcdFixture(ETCD.server())) {
            EtcdLockBackend backend = fixture.otherBackend();
            Holder holder = holder();
            Holder waiter = holder();
            Mono<WaitSignal> firstSignal = backend.signals().next();
            Mono<List<RenewalResult>> cycle = firstSignal
                    .then(backend.enqueue(command("blocking", holder), CHECK))
                    .then(backend.enqueue(command("blocking", waiter), CHECK))
                    .then(backend.renew(List.of(renewal("blocking", holder))).collectList())
                    .delayUntil(renewed -> backend.leave("blocking", waiter))
                    .delayUntil(renewed -> backend.release("blocking", holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
