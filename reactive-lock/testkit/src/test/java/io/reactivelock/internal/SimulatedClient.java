package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.LockBackend;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The real engine with all randomness drawn from one generator, so that a run can be repeated. */
public final class SimulatedClient {
    private final DefaultLockClient client;

    /**
     * Creates a client.
     *
     * @param random the source of all randomness
     * @param original the client of the process that this process is a clone of, or null for a fresh process
     */
    public SimulatedClient(
            LockBackend backend,
            LockClientOptions options,
            RandomGenerator random,
            @Nullable SimulatedClient original) {
        HolderSource holders = original == null
                ? used(random)
                : copy(original.client.runtime.holders, new HolderSource(random::nextBytes));
        client = new DefaultLockClient(backend, options, holders, random::nextLong);
    }

    /** Returns a source that has already drawn a holder, so that all its lazy state exists. */
    private static HolderSource used(RandomGenerator random) {
        HolderSource holders = new HolderSource(random::nextBytes);
        holders.next();
        return holders;
    }

    /** Copies a source as cloning a process does: all state is kept, but the operating system's randomness is new. */
    private static HolderSource copy(HolderSource original, HolderSource clone) {
        try {
            for (Field field : HolderSource.class.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && field.getType() != Consumer.class) {
                    field.setAccessible(true);
                    field.set(clone, field.get(original));
                }
            }
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
        return clone;
    }

    public LockClient client() {
        return client;
    }

    /**
     * Returns true until the engine has noticed the lease's end. Unlike {@link Lease#isValid()}, it has no side effect.
     */
    public static boolean isHeld(Lease lease) {
        return ((LeaseHandle) lease).lease.held;
    }

    /** Describes the state that the engine still holds. It is empty once all acquires and leases have ended. */
    public List<String> left() {
        return left(client);
    }

    static List<String> left(DefaultLockClient client) {
        return Stream.of(
                        "timers " + client.runtime.timers.size(),
                        "signalled " + client.lockSession.signals.size(),
                        "locks " + client.lockSession.locks.size(),
                        "pending " + client.runtime.pendingWork.count(),
                        "waiting " + (client.options().maxWaiters() - client.runtime.waiterPlaces.availablePermits()))
                .filter(count -> !count.endsWith(" 0"))
                .toList();
    }
}
