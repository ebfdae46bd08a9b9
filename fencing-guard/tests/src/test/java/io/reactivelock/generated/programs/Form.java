package io.reactivelock.generated.programs;

/** The way in which a write uses its driver. */
enum Form {
    TEXT,
    BOUND,
    /** Two texts in one request. */
    BATCH,
    /** One statement with two sets of parameters. */
    BINDINGS,
    /** A query that is fetched row by row, and then a text. On PostgreSQL, each fetch writes too. */
    CURSOR,
    /** An explicitly prepared statement. */
    PREPARED,
    /** The same as a cursor, but read as a stream. */
    STREAM
}
