package io.reactivelock.generated.statements;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.postgresql.RowFence;

/** A session of one driver, with and without the guard. Each write waits for its row count, or throws. */
interface Writer extends AutoCloseable {
    String RESOURCE = "items";
    RowFence ROWS = RowFence.of("item", "shelf", "shelf:");
    String KEY = "own";

    /** Creates the guard's schema and the row fence, and advances both fences. */
    void prepare(FencingToken token);

    long unguarded(Sql sql);

    long update(FencingToken token, Sql sql);

    long updateRows(FencingToken token, Sql sql);

    @Override
    void close();
}
