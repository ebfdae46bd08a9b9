package io.reactivelock.vertx.internal;

import io.reactivelock.Lease;
import io.reactivelock.vertx.VertxLease;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives the guard the Reactor lease behind a {@link VertxLease}, which is no part of that class's API. */
public final class EngineLeases {
    private static volatile @Nullable Function<VertxLease, Lease> access;

    private EngineLeases() {}

    /** Called when {@link VertxLease} is initialised, and so before any instance of it exists. */
    public static void provide(Function<VertxLease, Lease> accessor) {
        access = accessor;
    }

    public static Lease of(VertxLease lease) {
        return Objects.requireNonNull(access).apply(lease);
    }
}
