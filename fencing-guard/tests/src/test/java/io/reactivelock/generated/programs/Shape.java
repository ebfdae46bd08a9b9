package io.reactivelock.generated.programs;

/**
 * The kind of a {@link Step}.
 *
 * <p>Some steps <em>interrupt</em>: they fire the nearest timeout or sibling around them. Without one, the caller
 * cancels or loses its lease. A program therefore never waits for a reply that only comes after its own end.
 */
enum Shape {
    WRITE(Parts.NONE, 14),
    /** Holds a thread until the step's moment, and then writes on it. Interrupts. */
    HELD_WRITE(Parts.NONE, 3),
    /** Holds the work's thread while another thread interrupts, and then writes. */
    OVERTAKEN_WRITE(Parts.NONE, 2),
    /** Sends a write, and interrupts without waiting for its reply. */
    ABANDONED_WRITE(Parts.NONE, 2),
    /** A statement that the server rejects. */
    BAD_STATEMENT(Parts.NONE, 1),
    FAILURE(Parts.NONE, 1),
    /** A remote call that replies at once, on the thread of its client. */
    REMOTE(Parts.NONE, 3),
    /** A remote call that replies at the step's moment. Interrupts. */
    SLOW_REMOTE(Parts.NONE, 6),
    /** Continues on another thread. */
    HOP(Parts.NONE, 2),
    /** Calls a method of the connection that belongs to the guard, and ignores a refusal. */
    CONNECTION_CALL(Parts.NONE, 2),
    /** Lets a {@link Usurper} advance the fence and read. The holder still believes in its lease. */
    SILENT_TAKEOVER(Parts.NONE, 3),
    /** Builds a write, runs its part, and then sends the write. */
    EARLY_WRITE(Parts.ONE, 3),
    /** Executes, prepares or fetches, runs its part, and then reads the result, executes or fetches again. */
    SPLIT_WRITE(Parts.ONE, 3),
    /** Runs any number of parts in turn. Only a block of steps has this shape. */
    SEQUENCE(Parts.TWO, 0),
    PARALLEL(Parts.TWO, 3),
    /** Fails when its part interrupts. */
    TIMEOUT(Parts.ONE, 2),
    /** Runs its part beside a branch that fails when the part interrupts. */
    FAILING_SIBLING(Parts.ONE, 2),
    /** Races its part against a branch that wins when the part interrupts. */
    FASTER_SIBLING(Parts.ONE, 4),
    /** Runs its second part if the first one fails. */
    FALLBACK(Parts.TWO, 4),
    /** Runs its part again after a failure, once. */
    RETRY(Parts.ONE, 2),
    /** Shares its part, so that a cancel does not reach it. */
    CACHE(Parts.ONE, 3),
    /** Starts its part as a future, and waits for it. */
    FUTURE(Parts.ONE, 3),
    /** Starts its part, and does not wait. */
    DETACHED(Parts.ONE, 6),
    /** Shields its part from the cancellation of its coroutine. */
    NON_CANCELLABLE(Parts.ONE, 3),
    /** Produces its parts in a buffered flow on another coroutine. */
    FLOW(Parts.TWO, 2);

    enum Parts {
        NONE(0),
        ONE(1),
        TWO(2);

        final int count;

        Parts(int count) {
            this.count = count;
        }
    }

    private final Parts parts;
    private final int weight;

    Shape(Parts parts, int weight) {
        this.parts = parts;
        this.weight = weight;
    }

    Parts parts() {
        return parts;
    }

    /** Returns the relative frequency in generated programs. */
    int weight() {
        return weight;
    }

    boolean writes() {
        return name().endsWith("WRITE");
    }

    boolean waitsForMoment() {
        return this == SLOW_REMOTE || this == HELD_WRITE;
    }

    boolean fails() {
        return this == FAILURE || this == BAD_STATEMENT || this == TIMEOUT || this == FAILING_SIBLING;
    }

    boolean interrupts() {
        return waitsForMoment() || this == OVERTAKEN_WRITE || this == ABANDONED_WRITE;
    }

    /** Tells whether the interruptions of its part end here, and do not reach the caller. */
    boolean absorbsInterruptions() {
        return this == TIMEOUT || this == FAILING_SIBLING || this == FASTER_SIBLING || this == DETACHED;
    }
}
