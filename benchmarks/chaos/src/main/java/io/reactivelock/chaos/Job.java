package io.reactivelock.chaos;

import java.time.Duration;

/** A job with attempts, which all workers call. (I16) */
enum Job {
    /** The job of {@link Form#LOCKED_JOB}, whose runs fail only because of a fault or a takeover. */
    WRITING,
    /** Each run fails, so that only the limit ends the attempts. */
    FAILING,
    /** Like {@link #FAILING}, with one more attempt than the checker allows. It must exceed the limit. */
    CONTROL;

    static final int ATTEMPTS = 2;

    /** The time between two calls of one worker. */
    static final Duration INTERVAL = Duration.ofSeconds(1);
}
