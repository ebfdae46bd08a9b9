package io.reactivelock.generated.statements;

import io.reactivelock.FencingToken;

/** A session of one driver, with and without the guard. Each write waits for its row count, or throws. */
interface Writer extends AutoCloseable {
    String RESOURCE = "items";

    /** Creates the guard's schema, and advances the fence. */
    void prepare(FencingToken token);

    long unguarded(Sql sql);

    long update(FencingToken token, Sql sql);

    @Override
    void close();
}
