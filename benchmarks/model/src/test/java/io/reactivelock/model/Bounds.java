package io.reactivelock.model;

import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The size of the checked model. TLC visits every state within these bounds.
 *
 * @param clients the number of holders
 * @param tokens the highest token that is granted
 * @param regressions how often the lock service loses data
 */
record Bounds(int clients, int tokens, int regressions) {
    /** Returns the lines of a TLC configuration that set these bounds. */
    String configuration() {
        String names = IntStream.rangeClosed(1, clients).mapToObj(i -> "c" + i).collect(Collectors.joining(", "));
        return """
                CONSTANTS
                  Clients = {%s}
                  None = None
                  MaxToken = %d
                  MaxRegressions = %d
                """.formatted(names, tokens, regressions);
    }

    @Override
    public String toString() {
        return "clients " + clients + ", tokens " + tokens + ", losses of data " + regressions;
    }
}
