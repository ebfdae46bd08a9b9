package io.reactivelock.testservers;

import java.time.Duration;

/**
 * The faults that a {@link TcpProxy} can inject into one connection or into all. Requests are the client's bytes, and
 * replies are the server's. Byte counts start at the call. The proxy drops and counts bytes as they arrive, before it
 * reports their arrival. A cut discards bytes that were held back. Faults accumulate until {@link #heal()}.
 *
 * <p>Thread-safe. No method waits for the network.
 */
public interface TcpFaults {
    /** Drops all replies; the connection stays open. */
    default void swallowReplies() {
        forwardOnly(0);
    }

    /** Drops all requests; the connection stays open. */
    default void swallowRequests() {
        forwardOnlyRequestBytes(0);
    }

    /**
     * Forwards this many request bytes and drops the rest; the connection stays open.
     *
     * @param bytes 0 or more
     */
    void forwardOnlyRequestBytes(long bytes);

    /**
     * Forwards this many reply bytes and drops the rest; the connection stays open.
     *
     * @param bytes 0 or more
     */
    void forwardOnly(long bytes);

    /** Holds back all replies, in order, until {@link #releaseReplies()}. */
    void holdReplies();

    /** Forwards the replies that {@link #holdReplies()} held back. */
    void releaseReplies();

    /** Holds back all requests, in order, until {@link #releaseRequests()}. */
    void holdRequests();

    /** Forwards the requests that {@link #holdRequests()} held back. */
    void releaseRequests();

    /**
     * Adds latency to every reply, preserving order and spacing.
     *
     * @param delay the delay, measured from the arrival at the proxy
     */
    void delayReplies(Duration delay);

    /**
     * Adds latency to every request, preserving order and spacing.
     *
     * @param delay the delay, measured from the arrival at the proxy
     */
    void delayRequests(Duration delay);

    /**
     * Reads replies slowly, so that the server's send buffer fills up. A read that has begun is not affected.
     *
     * @param bytes the number of bytes per read
     * @param pause the time between two reads
     */
    void drainRepliesSlowly(int bytes, Duration pause);

    /**
     * Cuts the connection immediately, on both sides.
     *
     * @param cut how the connection ends for both sides
     */
    void cut(Cut cut);

    /**
     * Cuts the connection on both sides after exactly this many request bytes have been forwarded. On a proxy, only the
     * first connection that reaches the count is cut.
     *
     * @param bytes 1 or more
     * @param cut how the connection ends for both sides
     */
    void cutAfterRequestBytes(long bytes, Cut cut);

    /**
     * Cuts the connection on both sides after exactly this many reply bytes have been forwarded. On a proxy, only the
     * first connection that reaches the count is cut.
     *
     * @param bytes 1 or more
     * @param cut how the connection ends for both sides
     */
    void cutAfterReplyBytes(long bytes, Cut cut);

    /**
     * Leaves the connection half open: the server sees it end, while the client sees an open connection without
     * replies.
     *
     * @param cut how the connection ends for the server
     */
    void dropServer(Cut cut);

    /**
     * Leaves the connection half open: the client sees it end, while the server sees an open connection without
     * requests.
     *
     * @param cut how the connection ends for the client
     */
    void dropClient(Cut cut);

    /** Ends all faults, but cannot undo a cut. Dropped bytes stay lost. Held and delayed bytes are forwarded. */
    void heal();

    /** The way in which a TCP connection ends. */
    enum Cut {
        /** An orderly close: the forwarded bytes arrive, followed by the end of the stream. */
        FIN,
        /** An immediate abort: a read fails with "connection reset". */
        RESET
    }
}
