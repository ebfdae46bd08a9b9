package io.reactivelock.conformance;

/** An application that uses one entry point. */
public interface Subject extends AutoCloseable {
    /** Starts a call on the kind of thread that the entry point is made for, and returns at once. */
    Call call(Write write);

    @Override
    void close();
}
