package io.reactivelock.shared.internal;

/** Tracks the demand for a stream that holds a lock, so that the client can warn if the stream stalls. (C15) */
public interface StreamDemand {

    /** A lease whose client warns of stalled streams. */
    interface Source {
        /** Starts to track a stream, which has no demand yet. */
        StreamDemand trackDemand();
    }

    void requested(long count);

    void emitted();

    /** Stops the tracking. Further calls do nothing. */
    void stop();
}
