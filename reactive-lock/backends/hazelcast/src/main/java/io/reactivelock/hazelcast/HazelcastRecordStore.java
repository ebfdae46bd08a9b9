package io.reactivelock.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.cp.CPSubsystem;
import com.hazelcast.cp.IAtomicReference;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordStore;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Stores each lock's record as a string in an atomic reference. */
final class HazelcastRecordStore implements RecordStore {
    private static final String GROUP = "@reactive-lock";
    private static final int MOST_REFERENCES = 10_000;

    private final HazelcastInstance hazelcast;
    private final Duration timeout;
    private volatile boolean enabled;

    /** Retries share the blocking call for their name, which outlasts the timeout if the majority is lost. */
    private final Map<String, CompletableFuture<IAtomicReference<Object>>> opening = new ConcurrentHashMap<>();

    /** Caches the most recently used references, because getting a reference blocks. */
    private final Map<String, IAtomicReference<Object>> references =
            Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, IAtomicReference<Object>> eldest) {
                    return size() > MOST_REFERENCES;
                }
            });

    HazelcastRecordStore(HazelcastInstance hazelcast, Duration timeout) {
        this.hazelcast = hazelcast;
        this.timeout = timeout;
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return call(name, IAtomicReference::getAsync)
                .map(value -> LockRecord.decode(name, () -> LockRecord.parse((String) value)));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return call(name, reference -> reference.compareAndSetAsync(null, record.toText()));
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return call(name, reference -> reference.compareAndSetAsync(expected.toText(), record.toText()));
    }

    private <T> Mono<T> call(String name, Function<IAtomicReference<Object>, CompletionStage<T>> operation) {
        return Mono.defer(() -> {
                    IAtomicReference<Object> known = references.get(name);
                    return known == null ? opened(name) : Mono.just(known);
                })
                .flatMap(reference -> outcome(operation.apply(reference)))
                .doOnError(e -> references.remove(name)) // the CP group may have been recreated
                .onErrorMap(e -> HazelcastErrors.of(name, e))
                .timeout(timeout, Mono.error(() -> HazelcastErrors.unanswered(name, timeout)));
    }

    /** Opens the reference. A cancel does not interrupt the thread, because Hazelcast would fail other calls on it. */
    private Mono<IAtomicReference<Object>> opened(String name) {
        CompletableFuture<IAtomicReference<Object>> call = opening.computeIfAbsent(
                name,
                key -> CompletableFuture.supplyAsync(
                        () -> open(name), task -> Schedulers.boundedElastic().schedule(task)));
        return outcome(call.whenComplete((reference, error) -> opening.remove(name, call)));
    }

    /** Carries a failure as a value. Reactor would log each failure that arrives after its request has timed out. */
    private static <T> Mono<T> outcome(CompletionStage<T> call) {
        CompletionStage<Mono<T>> ended =
                call.handle((value, error) -> error == null ? Mono.justOrEmpty(value) : Mono.error(error));
        return Mono.fromFuture(ended.toCompletableFuture(), true).flatMap(Function.identity());
    }

    /** Gets the reference with a blocking call. */
    private IAtomicReference<Object> open(String name) {
        CPSubsystem subsystem = hazelcast.getCPSubsystem();
        if (!enabled) {
            // fails in the unsafe mode, which has no CP groups and can lose grants in a failover
            subsystem.getCPGroupIds();
            enabled = true;
        }
        // encoded, because Hazelcast trims spaces and reads the text after an @ as the group
        IAtomicReference<Object> reference =
                subsystem.getAtomicReference(URLEncoder.encode(name, StandardCharsets.UTF_8) + GROUP);
        references.put(name, reference);
        return reference;
    }
}
