package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * A driver's publisher that an application has asked for on a {@link FencedR2dbcConnection}.
 *
 * @param owner the statement, batch or connection that has returned the publisher
 * @param isBound whether the statement has parameters
 * @param returnsKeys whether the application has asked for generated values
 * @param parts the same work as one request for each binding or text, if the driver would send those one by one
 * @param again builds the same statement anew; null if the driver consumes one of its values
 */
record UserRequest(
        Object owner,
        Publisher<?> publisher,
        UserStatement statement,
        boolean isBound,
        boolean returnsKeys,
        List<Supplier<UserRequest>> parts,
        @Nullable Supplier<UserRequest> again) {

    UserRequest(Object owner, Publisher<?> publisher, UserStatement statement) {
        this(owner, publisher, statement, false, false, List.of(), null);
    }

    boolean emitsResults() {
        return owner instanceof Statement || owner instanceof Batch;
    }
}
