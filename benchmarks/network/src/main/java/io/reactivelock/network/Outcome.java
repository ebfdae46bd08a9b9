package io.reactivelock.network;

/** What the caller of an increment has learned. */
enum Outcome {
    RUNNING,
    WRITTEN,

    /** The library has promised that the call had no effect. */
    NOT_WRITTEN,

    /** The call has failed with an error that promises nothing. */
    OPEN
}
