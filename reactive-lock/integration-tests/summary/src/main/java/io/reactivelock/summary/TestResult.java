package io.reactivelock.summary;

/**
 * The result of one test.
 *
 * @param type the test's class, which may be nested
 * @param reason the cause of a failure or skip; empty for a test that passed
 */
record TestResult(String type, String name, Outcome outcome, String reason) {
    enum Outcome {
        PASSED,
        FAILED,
        SKIPPED
    }
}
