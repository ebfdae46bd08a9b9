package io.reactivelock.fencing.internal.turns;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import reactor.core.Exceptions;

/** Passes each event to several observers, as {@link FencingGuardObserver#all} describes. */
public final class CombinedObserver implements FencingGuardObserver {
    private final List<FencingGuardObserver> observers;

    /** @param observers is read at each event, so a thread-safe list may get its elements later */
    public CombinedObserver(List<FencingGuardObserver> observers) {
        this.observers = observers;
    }

    @Override
    public void advanced(String resource, FencingToken token, Duration took) {
        callEach(observer -> observer.advanced(resource, token, took));
    }

    @Override
    public void refused(StaleTokenException refusal) {
        callEach(observer -> observer.refused(refusal));
    }

    @Override
    public void retried(StaleTokenException refusal) {
        callEach(observer -> observer.retried(refusal));
    }

    @Override
    public void failed(FencingGuardException failure) {
        callEach(observer -> observer.failed(failure));
    }

    @Override
    public void sessionEnded(String resource, long session) {
        callEach(observer -> observer.sessionEnded(resource, session));
    }

    @Override
    public void requestEnded(String consumer, RequestOutcome outcome) {
        callEach(observer -> observer.requestEnded(consumer, outcome));
    }

    private void callEach(Consumer<FencingGuardObserver> event) {
        List<Throwable> failures = new ArrayList<>();
        for (FencingGuardObserver observer : observers) {
            try {
                event.accept(observer);
            } catch (Throwable failure) { // includes Error, and the checked exceptions that Kotlin can throw
                failures.add(failure);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.size() == 1 ? Exceptions.propagate(failures.get(0)) : Exceptions.multiple(failures);
        }
    }
}
