package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.LossSignals;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * Additional {@link LockBackendContract} tests for backends that signal lost leases. The tests can run concurrently.
 */
public interface LossSignalsContract extends LockBackendContract {
    /** Ends the lease of a lock from outside, as the server does when the lease's session expires. */
    void endLease(String name);

    /** Returns the loss signals of the backend under test. */
    default LossSignals losses() {
        return backend().lossSignals().orElseThrow();
    }

    @Test
    @DisplayName("B7: a lease that ends without a release is signalled by its holder id, and cannot be renewed")
    default void tellsOfALease() {
        Contender ended = new Contender(this);
        ended.take();
        List<Holder> told = new CopyOnWriteArrayList<>();
        Disposable listening = losses().losses().subscribe(told::add);
        try {
            endLease(ended.name());
            awaitTold(told, ended.holder());
        } finally {
            listening.dispose();
        }

        assertThat(ended.renew()).isFalse();
    }

    @Test
    @DisplayName("C1: no loss is signalled for a released or a live lease")
    default void isSilentOfTheOthers() {
        Contender ended = new Contender(this);
        Contender released = new Contender(this);
        Contender live = new Contender(this);
        List.of(ended, released, live).forEach(Contender::take);
        List<Holder> told = new CopyOnWriteArrayList<>();
        Disposable listening = losses().losses().subscribe(told::add);
        try {
            assertThat(released.release()).isTrue();
            endLease(ended.name());
            awaitTold(told, ended.holder());
        } finally {
            listening.dispose();
        }

        assertThat(told).doesNotContain(released.holder(), live.holder());
        assertThat(live.renew()).isTrue();
    }

    private void awaitTold(List<Holder> told, Holder holder) {
        Replies.poll(time(), Mono.fromSupplier(() -> told.contains(holder)), heard -> heard);
    }
}
