package io.reactivelock.mongodb;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mongodb.MongoFixture.LEASE;
import static io.reactivelock.mongodb.MongoFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class MongoBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        MongoLockBackend backend = MongoFixture.otherBackend();
        Holder holder = holder();
        Mono<List<RenewalResult>> cycle = Mono.defer(() -> backend.tryAcquire(command("blocking", holder)))
                .then(backend.tryAcquire(command("blocking", holder())))
                .then(backend.renew(List.of(new Renewal("blocking", holder, LEASE)))
                        .collectList())
                .delayUntil(renewed -> backend.release("blocking", holder))
                .delayUntil(renewed -> backend.close());

        assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                .containsExactly(new RenewalResult.Renewed(holder, LEASE));
    }
}
