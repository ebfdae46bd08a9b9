package io.reactivelock.spring.internal.transaction;

import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Mono;

/**
 * Replaces a callback of a reactive transaction in the steps that follow {@code beforeCompletion}.
 *
 * @param onFailure runs if the callback's {@code afterCommit} fails
 */
record WatchedCallback(TransactionSynchronization callback, Mono<Void> onFailure)
        implements TransactionSynchronization {
    @Override
    public Mono<Void> afterCommit() {
        return Mono.defer(callback::afterCommit).onErrorResume(error -> onFailure.then(Mono.error(error)));
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
        return callback.afterCompletion(status);
    }
}
