package io.reactivelock.fencing.internal.postgresql;

/**
 * A user's statement combined with the fence check.
 *
 * @param text the SQL to send
 * @param parameters the number of user parameters, which precede the fence's parameters
 */
record FencedStatement(String text, int parameters) {}
