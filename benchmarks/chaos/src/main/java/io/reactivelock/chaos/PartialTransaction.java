package io.reactivelock.chaos;

/**
 * A transaction of which the database has some rows, but not exactly {@link Table#ROWS_OF_TRANSACTION}.
 *
 * @param op the writer's number for the transaction
 */
record PartialTransaction(String resource, long op, long rows) {}
