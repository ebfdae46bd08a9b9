package io.reactivelock.spring.internal.pools;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Forwards events to the application's observer beans. A guard must exist before those beans, because meters can depend
 * on the {@code DataSource}. Events are dropped until all singletons have been created.
 */
final class LazyGuardObserver implements FencingGuardObserver {
    private volatile FencingGuardObserver all = NONE;

    void resolve(ObjectProvider<FencingGuardObserver> observers) {
        all = FencingGuardObserver.all(observers.orderedStream().toArray(FencingGuardObserver[]::new));
    }

    @Override
    public void advanced(String resource, FencingToken token, Duration took) {
        all.advanced(resource, token, took);
    }

    @Override
    public void refused(StaleTokenException refusal) {
        all.refused(refusal);
    }

    @Override
    public void retried(StaleTokenException refusal) {
        all.retried(refusal);
    }

    @Override
    public void failed(FencingGuardException failure) {
        all.failed(failure);
    }

    @Override
    public void sessionEnded(String resource, long session) {
        all.sessionEnded(resource, session);
    }
}
