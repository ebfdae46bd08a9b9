package io.reactivelock.generated.programs;

/**
 * A generated work, and the circumstances of its call.
 *
 * @param takeover whether an interruption that reaches the caller ends its lease, if it has one, or else cancels
 * @param sameConnection whether the next holder shares the first one's pool of one connection
 */
record Program(String entryPoint, Style style, boolean takeover, boolean sameConnection, Step work) {
    Program with(Step otherWork) {
        return new Program(entryPoint, style, takeover, sameConnection, otherWork);
    }

    @Override
    public String toString() {
        return entryPoint + ", " + style.getClass().getSimpleName() + ", interrupted by a "
                + (takeover ? "takeover" : "cancel") + ", next holder on "
                + (sameConnection ? "the same" : "another") + " connection\n"
                + work.toString().indent(2);
    }
}
