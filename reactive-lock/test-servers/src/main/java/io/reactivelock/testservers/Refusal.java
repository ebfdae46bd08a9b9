package io.reactivelock.testservers;

/**
 * A state in which a server rejects requests, such as read-only, a full quota or a fail point.
 *
 * @param name the name of the state, for the message of a failed test
 * @param begin enters the state, and blocks until it applies; it must bypass the proxy
 * @param end leaves the state, and blocks until the server accepts requests again
 */
public record Refusal(String name, Runnable begin, Runnable end) {}
