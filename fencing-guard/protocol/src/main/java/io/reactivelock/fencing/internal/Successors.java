package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.util.SortedMap;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The search for a later holder, which explains why an application's transaction has failed. It locks nothing. */
record Successors(SortedMap<String, FencingToken> tokens) {

    /**
     * Fails unless each token is the highest of its resource.
     *
     * @param highest asks for the highest token of a resource
     */
    Mono<Void> compare(Function<String, Mono<Reply>> highest) {
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(one -> highest.apply(one.getKey())
                        .doOnNext(reply -> requireHighest(one.getKey(), one.getValue(), reply.text())))
                .then();
    }

    /** Tells whether the reply about a fence shows this very token. */
    static boolean isOwn(FencingToken own, String reply) {
        return OperatorCalls.token(reply)
                .filter(highest ->
                        highest.value() == own.value() && highest.holder().equals(own.holder()))
                .isPresent();
    }

    private static void requireHighest(String resource, FencingToken own, String reply) {
        FencingToken highest = OperatorCalls.token(reply).orElse(null);
        // A fence only rises, so a lower one has lost a committed advance, as after a restore. No successor exists.
        if (highest == null || highest.value() < own.value()) {
            String message = "resource '" + excerpt(resource) + "' has lost its advance to token " + own.value();
            throw new FencingGuardException(Kind.PERMANENT, message + ": acquire the lock again", null);
        }
        if (highest.value() > own.value() || !highest.holder().equals(own.holder())) {
            throw new StaleTokenException(resource, own.value(), highest.value(), null);
        }
    }
}
