package io.reactivelock.integration;

import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** The keys that threads hold or await. A key's state exists exactly that long, so no eviction can split it. */
final class KeyStates {
    private final ConcurrentHashMap<String, State> byName = new ConcurrentHashMap<>();

    /** The state of one key in this process. */
    static final class State {
        /**
         * Keeps other local threads out, even after the lease is lost. Unlike a lock, it can be opened for a thread
         * that has died.
         */
        final Semaphore gate = new Semaphore(1, true);

        private volatile @Nullable Thread owner;

        // Guarded by the gate
        private @Nullable Hold hold;
        private int entries;

        // Guarded by the map's entry
        private int users;

        boolean isOwn() {
            return Thread.currentThread().equals(owner);
        }

        Hold hold() {
            return Objects.requireNonNull(hold);
        }
    }

    /** Keeps the state until the matching {@link #leave}. */
    State use(LockKey key) {
        return byName.compute(key.name(), (name, known) -> {
            State state = known == null ? new State() : known;
            state.users++;
            return state;
        });
    }

    void leave(LockKey key) {
        byName.computeIfPresent(key.name(), (name, state) -> --state.users == 0 ? null : state);
    }

    /** Makes the current thread the owner. It must use the state, and have passed the gate. */
    void own(LockKey key, State state, Hold hold) {
        state.hold = hold;
        state.entries = 1;
        state.owner = Thread.currentThread();
        hold.ifOrphaned(() -> disown(key, state));
    }

    void enterAgain(State state) {
        state.entries++;
    }

    /** Ends one entry of the current thread, and its hold with the last entry. */
    void exit(LockKey key) {
        State state = owned(key);
        if (--state.entries == 0) {
            try {
                state.hold().release();
            } finally {
                disown(key, state);
            }
        }
    }

    private void disown(LockKey key, State state) {
        state.hold = null;
        state.owner = null;
        state.gate.release();
        leave(key);
    }

    State owned(LockKey key) {
        State state = ownedOrNull(key);
        if (state == null) {
            throw new IllegalMonitorStateException("The current thread doesn't own a lock for: " + key.text()
                    + " (thread '" + Thread.currentThread().getName() + "', lock '" + key.name()
                    + "'); unlock on the thread that has locked");
        }
        return state;
    }

    @Nullable
    State ownedOrNull(LockKey key) {
        State state = byName.get(key.name());
        return state != null && state.isOwn() ? state : null;
    }

    int size() {
        return byName.size();
    }
}
