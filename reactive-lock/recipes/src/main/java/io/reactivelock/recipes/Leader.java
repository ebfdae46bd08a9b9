package io.reactivelock.recipes;

import java.time.Instant;

/**
 * The current leader, as any instance can read it.
 *
 * @param instance the name of the leading instance
 * @param token the fencing token value of its term
 * @param since the start of its term, by the server's clock
 */
public record Leader(String instance, long token, Instant since) {}
