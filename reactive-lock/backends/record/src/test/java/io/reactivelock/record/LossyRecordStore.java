package io.reactivelock.record;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.testkit.ClientTime;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * One process's unreliable link to a store. Requests take time, get lost, arrive twice, or arrive long after the driver
 * gave up. Replies also get lost. A cancel drops only the reply, not the request.
 */
final class LossyRecordStore implements RecordStore {
    private static final int DRIVER_GIVES_UP_MILLIS = 50;

    private final RecordStore store;
    private final VirtualTimeScheduler trueTime;
    private final ClientTime time;
    private final RandomGenerator random;
    private boolean healed;

    LossyRecordStore(RecordStore store, VirtualTimeScheduler trueTime, ClientTime time, RandomGenerator random) {
        this.store = store;
        this.trueTime = trueTime;
        this.time = time;
        this.random = random;
    }

    void heal() {
        healed = true;
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return send(name, store.read(name));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return send(name, store.create(name, record));
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return send(name, store.replace(name, expected, record));
    }

    private <T> Mono<T> send(String name, Mono<T> request) {
        return Mono.create(sink -> {
            switch (healed ? 99 : random.nextInt(50)) {
                case 0 -> giveUp(name, sink);
                case 1 -> {
                    giveUp(name, sink);
                    trueTime.schedule(request::subscribe, random.nextInt(700), TimeUnit.MILLISECONDS);
                }
                case 2 -> {
                    // like a driver that resends the request and reports only the second reply
                    trueTime.schedule(request::subscribe, travelMicros(), TimeUnit.MICROSECONDS);
                    arrive(request, sink, DRIVER_GIVES_UP_MILLIS * 1_000L);
                }
                default -> arrive(request, sink, 0);
            }
        });
    }

    private void giveUp(String name, MonoSink<?> sink) {
        time.schedule(
                () -> sink.error(new LockBackendException(name, Kind.UNKNOWN, "no reply came", null)),
                DRIVER_GIVES_UP_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    private <T> void arrive(Mono<T> request, MonoSink<T> sink, long laterMicros) {
        Supplier<T> step = () -> request.toFuture().join();
        trueTime.schedule(
                () -> {
                    T answer = step.get();
                    time.schedule(() -> sink.success(answer), travelMicros(), TimeUnit.MICROSECONDS);
                },
                laterMicros + travelMicros(),
                TimeUnit.MICROSECONDS);
    }

    /** Returns a latency that is mostly short and sometimes long. */
    private long travelMicros() {
        return !healed && random.nextInt(30) == 0 ? random.nextInt(300_000) : random.nextInt(1_000);
    }
}
