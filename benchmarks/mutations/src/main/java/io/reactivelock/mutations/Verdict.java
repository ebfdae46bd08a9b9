package io.reactivelock.mutations;

/**
 * The result of testing one bug.
 *
 * @param outcome whether the test killed the bug
 * @param detail the test's failure, or the reason why the bug was not judged
 */
record Verdict(Outcome outcome, String detail) {
    /** The possible results for a bug. */
    enum Outcome {
        /** The test failed, or did not end, though without the bug it passes. */
        KILLED,
        /** The test passed. */
        SURVIVED,
        /** The patch does not apply, the code with it does not compile, or the test cannot be run. */
        NOT_JUDGED
    }

    /** Returns the first line of the detail, cut to 200 characters. */
    String summary() {
        String line = detail.lines().findFirst().orElse("");
        return line.length() > 200 ? line.substring(0, 200) : line;
    }

    boolean isKill() {
        return outcome == Outcome.KILLED;
    }
}
