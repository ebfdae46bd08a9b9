package io.reactivelock.testservers;

import java.util.Map;

/**
 * A state in which a server rejects requests, such as read-only, a full quota or a fail point.
 *
 * @param name the name of the state, for the message of a failed test
 * @param begin enters the state, and blocks until it applies; it must bypass the proxy
 * @param end leaves the state, and blocks until the server accepts requests again
 */
public record Refusal(String name, Runnable begin, Runnable end) {
    /**
     * Returns an error of an HTTP front end, for an emulator that cannot refuse by itself. The front end rejects one
     * request, and the proxy then leads to the emulator again.
     *
     * @param proxy the proxy between the SDK and the emulator
     * @param status the status of the reply
     * @param headers the headers of the reply, which has no body
     * @return the refusal
     */
    public static Refusal overHttp(TcpProxy proxy, int status, Map<String, String> headers) {
        RefusingFrontEnd frontEnd = new RefusingFrontEnd(proxy, status, headers);
        return new Refusal("status " + status + " with " + headers, frontEnd::start, frontEnd::stop);
    }
}
