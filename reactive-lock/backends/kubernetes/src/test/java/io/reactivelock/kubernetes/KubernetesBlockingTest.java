package io.reactivelock.kubernetes;

import static io.reactivelock.Waiting.get;
import static io.reactivelock.kubernetes.TestNamespace.LEASE;
import static io.reactivelock.kubernetes.TestNamespace.attempt;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** G1: no call blocks a non-blocking thread, including the first call and the read of the token. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class KubernetesBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        try (TestNamespace namespace = new TestNamespace()) {
            KubernetesServer server = namespace.server;
            LockBackend backend =
                    namespace.open(namespace.builder(server.port()).tokenFile(server.tokenFile()));
            Holder holder = newHolder();
            Mono<List<RenewalResult>> cycle = Flux.<Mono<?>>just(
                            Mono.defer(() -> attempt(backend, "Blocking", holder)),
                            Mono.defer(() -> backend.notes().orElseThrow().write("Blocking", 1, "pod-1", LEASE)))
                    .concatMap(call -> call.subscribeOn(Schedulers.parallel()))
                    .then(backend.renew(List.of(new Renewal("Blocking", holder, LEASE)))
                            .collectList()
                            .subscribeOn(Schedulers.parallel()))
                    .delayUntil(renewed -> backend.release("Blocking", holder).subscribeOn(Schedulers.parallel()))
                    .delayUntil(renewed -> backend.close().subscribeOn(Schedulers.parallel()));

            assertThat(get(cycle)).containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
