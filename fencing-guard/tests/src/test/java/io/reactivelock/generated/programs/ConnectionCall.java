package io.reactivelock.generated.programs;

/** A method of a connection that would end the guard's transaction, or begin another one. */
enum ConnectionCall {
    BEGIN,
    COMMIT,
    ROLLBACK,
    AUTO_COMMIT,
    CLOSE
}
