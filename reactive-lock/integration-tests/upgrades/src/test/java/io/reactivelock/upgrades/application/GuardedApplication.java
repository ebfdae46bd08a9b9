package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import reactor.core.publisher.Mono;

/** A user of a store that also has a fencing guard. */
public interface GuardedApplication extends Application {
    FencingGuard guard();

    /** Writes to {@link Scenario#RESOURCE} through the guard. */
    Mono<Void> write(FencingToken token);

    /** Stores every kind of data that the guard keeps. */
    default void writeFences() {
        await(guard().advance(Scenario.RESOURCE, Scenario.FENCE).then(write(Scenario.FENCE)));
    }
}
