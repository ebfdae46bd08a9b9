package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static io.reactivelock.testkit.Replies.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.Renewal;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Additional {@link LockBackendContract} tests for stores in which other programs can write to a lock's key or row. */
public interface ForeignEntryContract extends LockBackendContract {
    /**
     * Returns entries that another program could store under a lock's key or in its row.
     *
     * @param lockName the lock name; the contract writes the entries one at a time
     */
    List<ForeignEntry> foreignEntries(String lockName);

    /** Data that another program has stored in the place of a lock. */
    interface ForeignEntry {
        /** Writes the entry. */
        void put();

        /** Reads the entry, in any form whose {@code equals} detects every change. */
        Object read();

        /** Deletes the entry. */
        void remove();
    }

    @Test
    @DisplayName("A9: a foreign entry in the place of a lock causes an error and stays unchanged")
    default void leavesForeignEntriesAlone() {
        String name = newName();
        List<ForeignEntry> entries = foreignEntries(name);
        assertThat(entries).isNotEmpty();
        entries.forEach(entry -> leavesAlone(name, entry));
    }

    private void leavesAlone(String name, ForeignEntry entry) {
        entry.put();
        Object before = entry.read();
        Holder holder = newHolder();
        AcquireCommand command = new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
        assertRefused(() -> time().await(backend().tryAcquire(command)));
        time().await(backend()
                .renew(List.of(new Renewal(name, holder, longLeaseTime())))
                .onErrorResume(LockBackendException.class, e -> Mono.empty())
                .collectList());
        time().await(backend().release(name, holder).onErrorReturn(LockBackendException.class, false));
        assertThat(entry.read()).isEqualTo(before);
        entry.remove();
    }
}
