package io.reactivelock.generated.statements;

/** The result of one statement with a stale token, with the current token, and without the guard. */
enum Verdict {
    /** The guard rejected the text at call time. */
    REJECTED(false),
    /** The statement fails with and without the guard. */
    INVALID(false),
    /** The statement matches no row, with and without the guard. */
    NO_ROWS(false),
    /** The statement writes the same rows with and without the guard. */
    WRITTEN(false),
    /** The guard accepted a valid statement at call time, and then broke it. */
    BROKEN(true),
    /** The stale token wrote a row, or its call reported success. */
    STALE_ACCEPTED(true),
    /** The rows or their count differ from the run without the guard, or a failed call wrote a row. */
    OTHER_EFFECT(true);

    private final boolean fault;

    Verdict(boolean fault) {
        this.fault = fault;
    }

    boolean isFault() {
        return fault;
    }
}
