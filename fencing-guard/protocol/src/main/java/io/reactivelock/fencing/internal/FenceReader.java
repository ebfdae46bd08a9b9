package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Compares tokens with their fences, without locking anything. The result can be outdated at once, so it never proves
 * that a token is current. Transactions use it to fail early, to explain a failure, and to find out whether a token has
 * advanced in their database. Immutable.
 *
 * @param highestToken returns the query for the highest token of a resource
 */
record FenceReader(MonitoredSession<?> session, Function<String, FenceCall> highestToken) {

    /**
     * Fails unless the fence of each resource has the value and the holder of the given token. A missing or lower fence
     * is a permanent error, and any other difference is a stale token.
     */
    Mono<Void> requireCurrent(SortedMap<String, FencingToken> tokens) {
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(entry -> session.row(highestToken.apply(entry.getKey()))
                        .doOnNext(reply -> requireHighest(entry.getKey(), entry.getValue(), reply.text())))
                .then();
    }

    /** Emits those of the tokens whose fence has another token, or none. */
    Mono<SortedMap<String, FencingToken>> missing(SortedMap<String, FencingToken> tokens) {
        SortedMap<String, FencingToken> missing = new TreeMap<>();
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(entry -> session.row(highestToken.apply(entry.getKey()))
                        .filter(reply -> !isOwn(entry.getValue(), reply.text()))
                        .doOnNext(other -> missing.put(entry.getKey(), entry.getValue())))
                .then(Mono.just(missing));
    }

    /** Emits the resources whose fence is missing or lower than their token. */
    Mono<Set<String>> below(SortedMap<String, FencingToken> tokens) {
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(entry -> session.row(highestToken.apply(entry.getKey()))
                        .filter(reply -> isBelow(entry.getValue(), reply.text()))
                        .map(lower -> entry.getKey()))
                .collect(Collectors.toSet());
    }

    /** A read-only server replies with a word instead of a token, which proves nothing. */
    private static boolean isBelow(FencingToken own, String reply) {
        return reply.isEmpty()
                || (reply.contains("@")
                        && OperatorCalls.token(reply).orElseThrow().value() < own.value());
    }

    private static boolean isOwn(FencingToken own, String reply) {
        FencingToken highest = OperatorCalls.token(reply).orElse(null);
        return highest != null
                && highest.value() == own.value()
                && highest.holder().equals(own.holder());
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
