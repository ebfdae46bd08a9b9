package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.TransactionDefinition;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.fence.BeginOptions;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts the argument of {@code Connection.beginTransaction} to the protocol's driver-independent options, for
 * {@link TransactionController}. A null definition stands for the overload without an argument. Stateless.
 */
final class TransactionDefinitionReader {

    private TransactionDefinitionReader() {}

    static boolean isReadOnly(@Nullable TransactionDefinition definition) {
        return definition != null && Boolean.TRUE.equals(definition.getAttribute(TransactionDefinition.READ_ONLY));
    }

    /**
     * Returns the options of a begin: whether a plain {@code BEGIN} is known to suffice, the given access mode, and the
     * definition's isolation level, or {@link Isolation#SESSION} if it has none.
     *
     * @param isReadOnly the mode of the open transaction, which a second begin does not change
     */
    static BeginOptions read(@Nullable TransactionDefinition definition, boolean isReadOnly) {
        IsolationLevel level =
                definition == null ? null : definition.getAttribute(TransactionDefinition.ISOLATION_LEVEL);
        return new BeginOptions(
                !isReadOnly(definition) && level == null && hasNoOtherAttributes(definition),
                isReadOnly,
                level == null ? Isolation.SESSION : isolation(level));
    }

    /** Converts an isolation level. A custom level is left to the server, and is assumed to keep a snapshot. */
    private static Isolation isolation(IsolationLevel level) {
        try {
            return Isolation.parse(level.asSql());
        } catch (IllegalArgumentException unknown) {
            return Isolation.REPEATABLE_READ;
        }
    }

    /**
     * Returns whether the definition is absent, or Spring's without a lock timeout. Others may have vendor attributes.
     */
    private static boolean hasNoOtherAttributes(@Nullable TransactionDefinition definition) {
        return definition == null
                || (definition.getClass().getName().startsWith("org.springframework.")
                        && Objects.requireNonNullElse(
                                        definition.getAttribute(TransactionDefinition.LOCK_WAIT_TIMEOUT), Duration.ZERO)
                                .isZero());
    }
}
