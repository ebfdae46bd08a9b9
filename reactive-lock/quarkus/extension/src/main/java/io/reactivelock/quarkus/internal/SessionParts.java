package io.reactivelock.quarkus.internal;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reaches behind the wrappers of a Hibernate Reactive session, for which that library has no API. */
final class SessionParts {
    private static final ForeignMember SESSION = field(named("MutinySessionImpl"), "delegate");
    private static final ForeignMember BATCHED = field(named("BatchingConnection"), "delegate");
    private static final ForeignMember LAZY = field(named("SqlClientPool$ProxyConnection"), "connectionFuture");
    private static final ForeignMember CONNECTION = field(named("SqlClientConnection"), "connection");

    private SessionParts() {}

    private static ForeignType named(String name) {
        return new ForeignType(member -> member.setAccessible(true), "org.hibernate.reactive.*." + name);
    }

    /** Returns the innermost known layer of a Mutiny session or of a session's connection. */
    static @Nullable Object unwrap(@Nullable Object layer) throws ReflectiveOperationException {
        if (layer instanceof CompletableFuture<?> lazy) {
            return unwrap(lazy.getNow(null));
        }
        for (ForeignMember inner : List.of(SESSION, BATCHED, LAZY, CONNECTION)) {
            if (layer != null && inner.type().isInstance(layer)) {
                return unwrap(inner.of(layer));
            }
        }
        return layer;
    }
}
