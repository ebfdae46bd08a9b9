package io.reactivelock.testkit;

/**
 * The size of the contracts that make hundreds of calls. They shrink if {@code reactivelock.delay} is set, with which
 * the servers of {@code reactive-lock-test-servers} delay every reply.
 */
final class Rounds {
    private Rounds() {}

    static int of(int usual, int delayed) {
        return Long.parseLong(System.getProperty("reactivelock.delay", "0")) > 0 ? delayed : usual;
    }
}
