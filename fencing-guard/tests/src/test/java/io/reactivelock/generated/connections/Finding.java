package io.reactivelock.generated.connections;

/**
 * A breach of a law.
 *
 * @param kind the symptom, without the details of one sequence
 * @param story the calls with their outcomes, and the evidence
 * @param steps the number of steps up to the symptom
 */
record Finding(Law law, String kind, String story, int steps) {
    enum Law {
        /** Under a valid lease, a program behaves as on the bare driver. */
        TRANSPARENT,
        /** A stale holder commits nothing. */
        CLOSED
    }

    /** Tells whether the symptom shows only after the last call. */
    boolean isOfEnd() {
        return kind.equals(Judge.OTHER_DATA) || kind.equals(Judge.OTHER_STATE) || kind.equals(Judge.BROKEN);
    }

    String title() {
        return law + ": " + kind;
    }
}
