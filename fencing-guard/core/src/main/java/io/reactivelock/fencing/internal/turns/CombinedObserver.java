package io.reactivelock.fencing.internal.turns;

import static io.reactivelock.shared.internal.Observers.callEach;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.List;

/** Passes each event to several observers, as {@link FencingGuardObserver#all} describes. */
public final class CombinedObserver implements FencingGuardObserver {
    private final List<FencingGuardObserver> observers;

    /** @param observers is read at each event, so a thread-safe list may get its elements later */
    public CombinedObserver(List<FencingGuardObserver> observers) {
        this.observers = observers;
    }

    @Override
    public void advanced(String resource, FencingToken token, Duration took) {
        callEach(observers, observer -> observer.advanced(resource, token, took));
    }

    @Override
    public void refused(StaleTokenException refusal) {
        callEach(observers, observer -> observer.refused(refusal));
    }

    @Override
    public void retried(StaleTokenException refusal) {
        callEach(observers, observer -> observer.retried(refusal));
    }

    @Override
    public void failed(FencingGuardException failure) {
        callEach(observers, observer -> observer.failed(failure));
    }

    @Override
    public void sessionEnded(String resource, long session) {
        callEach(observers, observer -> observer.sessionEnded(resource, session));
    }

    @Override
    public void requestEnded(String consumer, RequestOutcome outcome) {
        callEach(observers, observer -> observer.requestEnded(consumer, outcome));
    }
}
