package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.TransactionDefinition;
import io.reactivelock.fencing.internal.BeginOptions;
import io.reactivelock.fencing.internal.Isolation;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the definition with which an application begins a transaction. Null stands for a begin without one. */
final class Definitions {

    private Definitions() {}

    static boolean asksReadOnly(@Nullable TransactionDefinition definition) {
        return definition != null && Boolean.TRUE.equals(definition.getAttribute(TransactionDefinition.READ_ONLY));
    }

    /**
     * Describes a begin for the protocol.
     *
     * @param isReadOnly the mode of the transaction, which a second begin does not change
     */
    static BeginOptions beginning(@Nullable TransactionDefinition definition, boolean isReadOnly) {
        IsolationLevel level =
                definition == null ? null : definition.getAttribute(TransactionDefinition.ISOLATION_LEVEL);
        return new BeginOptions(
                !asksReadOnly(definition) && level == null && isPlain(definition),
                isReadOnly,
                level == null ? Isolation.SESSION : isolation(level));
    }

    /** An application can make up a level. The server judges it, and until then it counts as one with a snapshot. */
    private static Isolation isolation(IsolationLevel level) {
        try {
            return Isolation.parse(level.asSql());
        } catch (IllegalArgumentException unknown) {
            return Isolation.REPEATABLE_READ;
        }
    }

    /** A driver's own type of definition can have further attributes. */
    private static boolean isPlain(@Nullable TransactionDefinition definition) {
        return definition == null
                || (definition.getClass().getName().startsWith("org.springframework.")
                        && Objects.requireNonNullElse(
                                        definition.getAttribute(TransactionDefinition.LOCK_WAIT_TIMEOUT), Duration.ZERO)
                                .isZero());
    }
}
