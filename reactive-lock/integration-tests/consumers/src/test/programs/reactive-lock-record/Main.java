import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.Consistency;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) {
        LockClient locks = LockClient.create(new RecordLockBackend(new MapStore(), Consistency.LINEARIZABLE));
        System.out.println(locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block());
        System.exit(0);
    }

    static class MapStore implements RecordStore {
        private final ConcurrentMap<String, LockRecord> records = new ConcurrentHashMap<>();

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
}
