package io.reactivelock.spring.client;

import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordStore;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Mono;

/** The records of locks in the memory of this process. */
final class MemoryRecords implements RecordStore {
    private final Map<String, LockRecord> records = new ConcurrentHashMap<>();

    @Override
    public Mono<LockRecord> read(String name) {
        return Mono.fromSupplier(() -> records.get(name));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return Mono.fromSupplier(() -> records.putIfAbsent(name, record) == null);
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return Mono.fromSupplier(() -> records.replace(name, expected, record));
    }
}
