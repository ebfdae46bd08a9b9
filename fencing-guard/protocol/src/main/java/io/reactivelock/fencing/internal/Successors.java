package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.time.Duration;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The search for a later holder, which explains why an application's transaction has failed. It locks nothing. */
record Successors(SortedMap<String, FencingToken> tokens, Entries entries) {

    /** Fails unless each token is the highest of its resource. */
    Mono<Void> compare(Link<?> over) {
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(one -> over.row(entries.highestToken(one.getKey()))
                        .doOnNext(reply -> requireHighest(one.getKey(), one.getValue(), reply.text())))
                .then();
    }

    /** Asks over another connection, and fails only for a stale token. Without an answer, it completes. */
    Mono<Void> compareBeside(Link<?> lost, @Nullable String schema, Duration limit) {
        if (lost.waits().isUnreachable()) {
            return Mono.empty();
        }
        return lost.beside()
                .lend(second -> {
                    second.qualifyWith(schema);
                    return compare(second).onErrorComplete(e -> second.isCancelled());
                })
                .timeout(limit)
                .onErrorComplete(e -> !(e instanceof StaleTokenException));
    }

    private static void requireHighest(String resource, FencingToken own, String reply) {
        FencingToken highest = OperatorCalls.token(reply).orElse(null);
        if (highest == null || highest.value() < own.value()) {
            String message = "resource '" + excerpt(resource) + "' has lost its advance to token " + own.value();
            throw new FencingGuardException(Kind.PERMANENT, message + ": acquire the lock again", null);
        }
        if (highest.value() > own.value() || !highest.holder().equals(own.holder())) {
            throw new StaleTokenException(resource, own.value(), highest.value(), null);
        }
    }
}
