package io.reactivelock.spring.web;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spring.web.ReactiveLockMdcAutoConfiguration.LeaseMdc;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.reactor.autoconfigure.ReactorAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@ChangesJvm("the propagation of Reactor's Context")
class LeaseMdcTest {
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(ReactorAutoConfiguration.class, ReactiveLockMdcAutoConfiguration.class))
            .withPropertyValues("spring.reactor.context-propagation=auto")
            .withBean(LockClient.class, () -> LockClient.create(InMemoryLockBackend.create()));

    @Test
    void showsTheInnermostLeaseAndRestoresTheOuterOne() {
        runner.run(context -> {
            LockClient locks = context.getBean(LockClient.class);

            Mono<Void> work = recordMdc()
                    .then(locks.withLock(
                            LockRequest.of("outer"),
                            outer -> recordMdc(outer)
                                    .then(locks.withLock(LockRequest.of("inner"), inner -> recordMdc(inner)))
                                    .then(Mono.defer(() -> recordMdc(outer)))))
                    .then(recordMdc());
            work.block(PATIENCE);

            assertThat(seen).containsExactly("null/null", "outer/true", "inner/true", "outer/true", "null/null");
            assertThat(MDC.get(LeaseMdc.LOCK)).isNull();
            assertThat(MDC.get(LeaseMdc.TOKEN)).isNull();
        });
    }

    private Mono<Void> recordMdc(Lease lease) {
        return recordMdc(String.valueOf(lease.token().value()));
    }

    private Mono<Void> recordMdc() {
        return recordMdc("");
    }

    /** Records the MDC on a shared thread, which can learn of the lease only from the Context. */
    private Mono<Void> recordMdc(String token) {
        return Mono.just(token)
                .publishOn(Schedulers.single())
                .doOnNext(expected -> {
                    String shown = MDC.get(LeaseMdc.TOKEN);
                    seen.add(MDC.get(LeaseMdc.LOCK) + "/" + (shown == null ? null : shown.equals(expected)));
                })
                .then();
    }
}
