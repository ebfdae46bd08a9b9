package io.reactivelock.generated.cancellation;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LogCapture;
import io.reactivelock.generated.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Runs the library's timers on virtual time, and captures its log and Reactor's dropped errors. */
@Isolated("replaces Reactor's parallel scheduler, loggers and hooks")
abstract class VirtualTimeFixture {
    private static final Duration TICK = Duration.ofMillis(10);

    final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    final Disposable.Composite resources = Disposables.composite();

    @RegisterExtension
    final LogCapture log = new LogCapture();

    final List<Throwable> dropped = new CopyOnWriteArrayList<>();

    @BeforeEach
    void takeOverTimersAndLogs() {
        Schedulers.Snapshot real = Schedulers.setFactoryWithSnapshot(new Schedulers.Factory() {
            @Override
            public Scheduler newParallel(int parallelism, ThreadFactory threads) {
                return time;
            }
        });
        resources.add(() -> Schedulers.resetFrom(real));
        Hooks.onErrorDropped(dropped::add);
    }

    @AfterEach
    void restore() {
        resources.dispose();
        Hooks.resetOnErrorDropped();
    }

    final void await(String what, Mono<?> signal) {
        await(what, signal, 0);
    }

    /** Lets virtual time follow real time during a wait. The first ticks skip a second each. */
    final void await(String what, Mono<?> signal, int secondsToSkip) {
        CompletableFuture<?> result = signal.toFuture();
        Flux.interval(TICK, Schedulers.single())
                .takeUntilOther(Mono.fromFuture(result, true).onErrorComplete())
                .take(Patience.LIMIT.dividedBy(TICK))
                .onBackpressureDrop()
                .toIterable()
                .forEach(tick -> time.advanceTimeBy(tick < secondsToSkip ? Duration.ofSeconds(1) : TICK));
        assertThat(result).as(what).isCompleted();
    }
}
