package io.reactivelock.record;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** The rules of a record store. {@code LockBackendContract} checks the locks that are built on it. */
public interface RecordStoreContract {
    /** Returns the store under test. */
    RecordStore store();

    @Test
    @DisplayName("B3: a record is replaced only if all its fields match, and created only if none exists")
    default void comparesTheWholeRecord() {
        String name = "store:" + holder();
        LockRecord record = new LockRecord(7, holder(), Long.MAX_VALUE - 1, Long.MAX_VALUE, 30_000, holder());
        assertThat(get(store().read(name))).isNull();
        assertThat(get(store().replace(name, record, record))).isFalse();
        assertThat(get(store().create(name, record))).isTrue();
        assertThat(get(store().create(name, record))).isFalse();
        assertThat(get(store().read(name))).isEqualTo(record);

        LockRecord next = new LockRecord(8, null, 1, 1, 0, null);
        for (LockRecord other : othersThan(record)) {
            assertThat(get(store().replace(name, other, next))).as("%s", other).isFalse();
        }
        assertThat(get(store().replace(name, record, next))).isTrue();
        assertThat(get(store().read(name))).isEqualTo(next);
        assertThat(get(store().replace(name, record, next))).isFalse();
        assertThat(get(store().replace(name, next, record))).isTrue();
    }

    private static List<LockRecord> othersThan(LockRecord it) {
        return List.of(
                new LockRecord(8, it.holder(), it.token(), it.lastToken(), it.leaseMillis(), it.releasedBy()),
                new LockRecord(7, holder(), it.token(), it.lastToken(), it.leaseMillis(), it.releasedBy()),
                new LockRecord(7, null, it.token(), it.lastToken(), it.leaseMillis(), it.releasedBy()),
                new LockRecord(7, it.holder(), 1, it.lastToken(), it.leaseMillis(), it.releasedBy()),
                new LockRecord(7, it.holder(), it.token(), it.token(), it.leaseMillis(), it.releasedBy()),
                new LockRecord(7, it.holder(), it.token(), it.lastToken(), 1, it.releasedBy()),
                new LockRecord(7, it.holder(), it.token(), it.lastToken(), it.leaseMillis(), null));
    }

    private static <T> @Nullable T get(Mono<T> mono) {
        return mono.block(PATIENCE);
    }
}
