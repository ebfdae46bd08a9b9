package io.reactivelock.record;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KilledClientContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The network faults and cancellations that the backend of each record store must survive. */
public interface RecordFaultContract extends KilledClientContract {
    /**
     * The attempts that a test cancels.
     *
     * @param within the latest moment of a cancellation
     * @param mayFail whether an attempt may fail before that
     */
    record Cancellations(int attempts, int concurrency, Duration within, boolean mayFail) {}

    Cancellations cancellations();

    @ParameterizedTest
    @EnumSource
    @DisplayName("C3: after a lost reply, a release frees the lock once, returns true, and spares the next holder")
    default void releasesOnceAfterALostReply(Cut cut) {
        LockBackend backend = backend();
        String name = newName();
        Holder first = holder();
        Holder successor = holder();
        get(untilAnswered(backend.tryAcquire(attempt(name, first))));
        proxy().swallowReplies();
        Mono<Boolean> release = untilAnswered(backend.release(name, first)).cache();
        release.subscribe();
        get(Mono.defer(() -> direct().tryAcquire(attempt(name, successor)))
                .filter(Granted.class::isInstance)
                .repeatWhenEmpty(tries -> tries.delayElements(Duration.ofMillis(5))));
        proxy().heal();
        proxy().cut(cut);

        assertThat(get(release)).isTrue();
        assertThat(get(direct().release(name, successor))).isTrue();
    }

    @Test
    @DisplayName("A3, G2, G7: attempts that are cancelled at any moment leave no lock once they are compensated")
    default void aCancelAtAnyMomentLeavesNoLock() {
        LockBackend backend = backend();
        Cancellations load = cancellations();
        String name = newName();
        Flux.range(0, load.attempts())
                .map(_ -> holder())
                .flatMap(
                        holder -> backend.tryAcquire(attempt(name, holder))
                                .takeUntilOther(Mono.delay(Duration.ofNanos(Math.floorMod(
                                        holder.low(), load.within().toNanos()))))
                                .onErrorComplete(e -> load.mayFail() && e instanceof LockBackendException)
                                .then(Mono.defer(() -> untilAnswered(backend.release(name, holder)))),
                        load.concurrency())
                .blockLast(PATIENCE);

        assertThat(token(get(direct().tryAcquire(attempt(name, holder()))))).isPositive();
    }

    private AcquireCommand attempt(String name, Holder holder) {
        return new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
    }
}
