package io.reactivelock.generated.statements;

import java.util.List;

/** A generated statement, and the values of its parameters. */
record Sql(String text, List<Object> values) {
    /** Shows control characters as Unicode escapes. */
    @Override
    public String toString() {
        StringBuilder shown = new StringBuilder();
        text.chars().forEach(c -> shown.append(c < ' ' || c > '~' ? "\\u%04x".formatted(c) : Character.toString(c)));
        return shown + " with " + values;
    }
}
