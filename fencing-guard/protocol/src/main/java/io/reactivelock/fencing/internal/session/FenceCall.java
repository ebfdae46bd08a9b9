package io.reactivelock.fencing.internal.session;

import java.util.List;

/**
 * The statement and parameters of one guard operation. A parameter is a {@link String}, a {@link Long}, an
 * {@link Integer}, or an array of strings or longs.
 *
 * @param what the description of the operation, for error messages
 * @param sql one statement with parameters {@code $1}, {@code $2} and so on; the schema script has no parameters
 * @param first the zero-based index of the first of these parameters; the user's own parameters come before it
 * @param parameters the parameters, in order
 */
public record FenceCall(String what, String sql, int first, List<Object> parameters) {}
