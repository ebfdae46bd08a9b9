package io.reactivelock.fencing.internal.fence;

import io.reactivelock.fencing.internal.call.Isolation;

/**
 * The options of an application's {@code beginTransaction} call. The R2DBC wrapper derives them from the
 * {@code TransactionDefinition}, and {@link TransactionFence#begin} uses them to decide how to combine the begin with
 * its entry check.
 *
 * @param isPlain whether the driver would send a BEGIN without any option
 */
public record BeginOptions(boolean isPlain, boolean isReadOnly, Isolation isolation) {

    public boolean setsIsolation() {
        return isolation != Isolation.SESSION;
    }
}
