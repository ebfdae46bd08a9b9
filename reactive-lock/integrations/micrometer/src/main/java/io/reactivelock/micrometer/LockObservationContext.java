package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import org.jspecify.annotations.Nullable;

/** Context of a lock observation, for conventions and handlers. Like every observation context, not thread-safe. */
public final class LockObservationContext extends Observation.Context {
    /** The outcome until the observation ends. */
    static final String UNKNOWN = "unknown";

    private final LockObservationDocumentation observed;
    private final LockRequest request;
    private final String groupTag;
    private volatile String outcome = UNKNOWN;
    private volatile @Nullable FencingToken token;

    LockObservationContext(LockObservationDocumentation observed, LockRequest request, String groupTag) {
        this.observed = observed;
        this.request = request;
        this.groupTag = groupTag;
    }

    /** {@return the kind of observation: acquire or hold} */
    public LockObservationDocumentation getObserved() {
        return observed;
    }

    /** {@return the request, with the lock's name and group} */
    public LockRequest getRequest() {
        return request;
    }

    /**
     * {@return the outcome, or {@code unknown} until the observation ends} An acquire ends as {@code acquired}, {@code
     * timeout}, {@code busy}, {@code error} or {@code cancelled}, and a hold as {@code released} or {@code lost}.
     */
    public String getOutcome() {
        return outcome;
    }

    /** {@return the fencing token, or null until the lock is granted} */
    public @Nullable FencingToken getToken() {
        return token;
    }

    String groupTag() {
        return groupTag;
    }

    void setOutcome(String value) {
        outcome = value;
    }

    void setToken(FencingToken value) {
        token = value;
    }
}
