package io.reactivelock.testservers;

import java.net.URI;
import java.time.Duration;

/**
 * The delay of the shared servers. If the system property {@code reactivelock.delay} has a number of milliseconds, each
 * shared server gets a {@link TcpProxy} that delays every reply by that time, and gives out the proxy's address. A test
 * that depends on the speed of the machine then fails every time instead of rarely.
 */
public final class ReplyDelay {
    private static final String PROPERTY = "reactivelock.delay";

    /** These threads only wait, so their number does not depend on the cores. */
    private static final int LISTENERS = 32;

    private ReplyDelay() {}

    /** {@return whether the shared servers delay their replies} */
    public static boolean isSet() {
        return !delay().isZero();
    }

    /**
     * Scales a test whose round trips would take minutes with the delay.
     *
     * @param usual the number of rounds without a delay
     * @param delayed the number of rounds with a delay
     * @return the number for this run
     */
    public static int rounds(int usual, int delayed) {
        return isSet() ? delayed : usual;
    }

    /**
     * Delays a server that a test has started for itself.
     *
     * @param host the server's host
     * @param port the server's port
     * @return the {@code host:port} of a new proxy that stops when the JVM exits, or of the server if no delay is set
     */
    public static String address(String host, int port) {
        return isSet() ? before(host + ":" + port) : host + ":" + port;
    }

    private static Duration delay() {
        String millis = System.getProperty(PROPERTY, "0");
        if (!millis.matches("[0-9]{1,9}")) {
            throw new IllegalArgumentException(PROPERTY + " must be a number of milliseconds, but was " + millis);
        }
        return Duration.ofMillis(Long.parseLong(millis));
    }

    /** Starts a delaying proxy, which stops when the JVM exits, as the shared server does. */
    static TcpProxy before(String host, int port) {
        TcpProxy proxy = TcpProxy.to(host, port);
        proxy.delayReplies(delay());
        proxy.addListeners(LISTENERS);
        return proxy;
    }

    /** Returns the same URI with the address of a new delaying proxy. */
    static URI before(URI server, int defaultPort) {
        TcpProxy proxy = before(server.getHost(), ServerAddress.port(server, defaultPort));
        String login = server.getRawUserInfo() == null ? "" : server.getRawUserInfo() + "@";
        String query = server.getRawQuery() == null ? "" : "?" + server.getRawQuery();
        return URI.create(
                server.getScheme() + "://" + login + proxy.host() + ":" + proxy.port() + server.getRawPath() + query);
    }

    /** Returns the {@code host:port} of a new delaying proxy. */
    static String before(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        TcpProxy proxy = before(hostAndPort.substring(0, colon), Integer.parseInt(hostAndPort.substring(colon + 1)));
        return proxy.host() + ":" + proxy.port();
    }

    /** Returns the description of a server behind its proxy. */
    static String describe(String server) {
        return server + ", with replies delayed by " + delay().toMillis() + " ms";
    }
}
