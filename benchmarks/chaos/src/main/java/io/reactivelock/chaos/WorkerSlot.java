package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.WorkerTarget;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Runs one worker process at a time, and replaces it when it dies. Safe for use by several threads. */
final class WorkerSlot implements WorkerTarget, AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    /** Longer than any wait of a worker. */
    private static final Duration END_TIMEOUT = Duration.ofSeconds(30);

    private final Supplier<WorkerSetting> settings;
    private @Nullable ChaosWorkerProcess process;
    private @Nullable Supplier<Order> orders;

    /** @param settings supplies new settings for each process */
    WorkerSlot(Supplier<WorkerSetting> settings) {
        this.settings = settings;
    }

    @Override
    public synchronized OptionalLong pid() {
        return process != null && process.isAlive() ? OptionalLong.of(process.pid()) : OptionalLong.empty();
    }

    /** Starts a process, after it has ended the previous process. */
    @Override
    public Mono<Void> restart() {
        return Mono.fromCallable(this::start)
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(ChaosWorkerProcess::ready)
                .timeout(START_TIMEOUT);
    }

    private synchronized ChaosWorkerProcess start() {
        close();
        ChaosWorkerProcess started = ChaosWorkerProcess.start(settings.get());
        process = started;
        if (orders != null) {
            started.begin(orders.get());
        }
        return started;
    }

    /**
     * Begins a span in the current process, and in each replacement until the span ends.
     *
     * @param current supplies a new order for each process
     */
    synchronized void begin(Supplier<Order> current) {
        orders = current;
        if (process != null) {
            process.begin(current.get());
        }
    }

    /** Ends the span. If the process cannot end it, replaces the process and fails. */
    Mono<Void> end() {
        return Mono.defer(this::tellEnd)
                .timeout(END_TIMEOUT)
                .onErrorResume(failure -> restart().then(Mono.error(failure)));
    }

    private synchronized Mono<Void> tellEnd() {
        orders = null;
        return process == null ? Mono.empty() : process.end();
    }

    @Override
    public synchronized void close() {
        if (process != null) {
            process.close();
        }
    }
}
