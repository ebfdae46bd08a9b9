package io.reactivelock.chaos;

/**
 * A breach of a rule in a history.
 *
 * @param rule the broken rule
 * @param description the evidence, with numbers
 * @param at the time of the breach, as {@code System.nanoTime()}
 */
record Violation(HistoryRule rule, String description, long at) {}
