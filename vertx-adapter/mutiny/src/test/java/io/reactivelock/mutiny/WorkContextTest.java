package io.reactivelock.mutiny;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Context;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** All steps of locked work share one copy of the subscriber's Mutiny context. */
class WorkContextTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final LockRequest REQUEST =
            LockRequest.of("item").waitTime(TIMEOUT).leaseTime(TIMEOUT);
    private static final Object TENANT = "tenant";

    private final MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().await().atMost(TIMEOUT);
    }

    @Test
    void laterStepOfAUniSeesAnEntry() {
        Uni<String> work = Uni.createFrom()
                .item(1)
                .withContext((step, context) -> step.invoke(() -> context.put(TENANT, "new")))
                .withContext((step, context) -> step.map(item -> context.<String>get(TENANT)));

        assertOnlyTheWorkSeesTheEntry(locks.withLock(REQUEST, lease -> work));
    }

    @Test
    void laterStepOfAMultiSeesAnEntry() {
        Multi<String> work = Multi.createFrom()
                .item(1)
                .withContext((step, context) -> step.invoke(() -> context.put(TENANT, "new")))
                .withContext((step, context) -> step.map(item -> context.<String>get(TENANT)));

        assertOnlyTheWorkSeesTheEntry(
                locks.<String>withLockMany(REQUEST, lease -> work).collect().last());
    }

    private static void assertOnlyTheWorkSeesTheEntry(Uni<String> call) {
        Context outer = Context.of(TENANT, "old");

        assertThat(call.awaitUsing(outer).atMost(TIMEOUT)).isEqualTo("new");
        assertThat(outer.<String>get(TENANT)).isEqualTo("old");
    }
}
