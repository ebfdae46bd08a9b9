package io.reactivelock.record;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/** A store in this JVM's memory. It answers within the call of {@code subscribe}. */
final class InMemoryRecordStore implements RecordStore {
    private static final int STEP = 100;

    final ConcurrentMap<String, LockRecord> records = new ConcurrentHashMap<>();
    /** Selects the names for which a read fails. */
    Predicate<String> refused = name -> false;
    /** The answer for each record. */
    Mono<RecordAge> age = Mono.empty();

    @Override
    public Mono<RecordAge> age(String name, LockRecord record) {
        return age;
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return Mono.defer(() -> refused.test(name)
                ? Mono.error(new LockBackendException(name, Kind.TRANSIENT, "it is refused", null))
                : Mono.justOrEmpty(records.get(name)));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return Mono.fromSupplier(() -> records.putIfAbsent(name, record) == null);
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return Mono.fromSupplier(() -> records.replace(name, expected, record));
    }

    @Override
    public Optional<RecordListing> listing() {
        return Optional.of((prefix, cursor) -> Mono.fromSupplier(() -> {
            List<String> names = records.keySet().stream()
                    .filter(name -> name.startsWith(prefix) && (cursor == null || name.compareTo(cursor) > 0))
                    .sorted()
                    .limit(STEP)
                    .toList();
            return new RecordListing.Page(
                    names.stream().collect(Collectors.toMap(name -> name, records::get)),
                    names.size() == STEP ? names.get(STEP - 1) : null);
        }));
    }
}
