package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * An application's request on a {@link FencedR2dbcConnection}: the driver's publisher, not yet subscribed, and what the
 * guard needs to know to fence it.
 *
 * @param owner the driver's object that has returned the publisher, such as a statement, batch or connection
 * @param statement the classification of the SQL
 * @param isBound whether the statement has parameters
 * @param returnsKeys whether the application has called {@code returnGeneratedValues}
 * @param parts one request for each binding or SQL string if the driver sends them separately. Empty for a single
 *     statement, and for a {@code Batch} that stays whole, as when it reads {@code ROW_COUNT()}
 * @param retry rebuilds an auto-commit statement for a second attempt, after PostgreSQL has rejected its outdated
 *     prepared statement. Null unless the request is a single statement whose parameters can be sent twice
 */
record UserRequest(
        Object owner,
        Publisher<?> publisher,
        UserStatement statement,
        boolean isBound,
        boolean returnsKeys,
        List<Supplier<UserRequest>> parts,
        @Nullable Supplier<UserRequest> retry) {

    UserRequest(Object owner, Publisher<?> publisher, UserStatement statement) {
        this(owner, publisher, statement, false, false, List.of(), null);
    }

    boolean emitsResults() {
        return owner instanceof Statement || owner instanceof Batch;
    }
}
