package io.reactivelock.fencing.internal.fence;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Compares tokens with their fences in one query, without locking anything. The result can be outdated at once, so it
 * never proves that a token is current. Transactions use it to fail early, to explain a failure, and to find out whether
 * a token has advanced in their database. Immutable.
 *
 * @param highestTokens sends the query of {@link Fences#highestTokensQuery} for some resources
 */
public record FenceReader(Function<List<String>, Mono<Reply>> highestTokens) {

    public FenceReader(MonitoredSession<?> session, Function<List<String>, Sql> query) {
        this(resources -> session.row(query.apply(resources)));
    }

    /** @param highest the fence as {@code token@holder}, or an empty string if there is none */
    private record Fence(String resource, FencingToken own, String highest) {
        /** A read-only server replies with a word instead of a token, which proves nothing. */
        boolean isUnknown() {
            return !highest.isEmpty() && !highest.contains("@");
        }

        boolean isBelow() {
            return token(highest).map(token -> token.value() < own.value()).orElse(true);
        }

        boolean isOwn() {
            return !isUnknown()
                    && token(highest)
                            .filter(token -> token.value() == own.value()
                                    && token.holder().equals(own.holder()))
                            .isPresent();
        }

        void requireOwn() {
            if (isUnknown()) {
                String message = "the fence of resource '" + excerpt(resource) + "' is on a read-only server";
                throw new FencingGuardException(Kind.TRANSIENT, message + "; try again", null);
            }
            if (KnownTokens.isShared(own) && isBelow()) {
                return;
            }
            // A fence only rises, so a lower one has lost a committed advance, as after a restore. No successor exists.
            if (isBelow()) {
                String message = "resource '" + excerpt(resource) + "' has lost its advance to token " + own.value();
                throw new FencingGuardException(Kind.PERMANENT, message + ": acquire the lock again", null);
            }
            if (!isOwn()) {
                long value = token(highest).orElseThrow().value();
                throw new StaleTokenException(resource, own.value(), value, null);
            }
        }
    }

    /**
     * Fails unless the fence of each resource has the value and the holder of the given token. A missing or lower fence
     * is a permanent error, except for a shared lease, and any other difference is a stale token.
     */
    public Mono<Void> requireCurrent(SortedMap<String, FencingToken> tokens) {
        return read(tokens).doOnNext(Fence::requireOwn).then();
    }

    /** Emits whether the server is read-only, given the tokens of at least one resource. */
    Mono<Boolean> isReadOnly(SortedMap<String, FencingToken> tokens) {
        return read(tokens).any(Fence::isUnknown);
    }

    /** Emits those of the tokens whose fence has another token, or none. */
    Mono<SortedMap<String, FencingToken>> missing(SortedMap<String, FencingToken> tokens) {
        return read(tokens)
                .filter(fence -> !fence.isOwn())
                .collect(TreeMap::new, (missing, fence) -> missing.put(fence.resource(), fence.own()));
    }

    private Flux<Fence> read(SortedMap<String, FencingToken> tokens) {
        if (tokens.isEmpty()) {
            return Flux.empty();
        }
        List<Map.Entry<String, FencingToken>> asked = List.copyOf(tokens.entrySet());
        return Mono.defer(() -> highestTokens.apply(List.copyOf(tokens.keySet())))
                .map(reply -> reply.text().split(",", -1))
                .flatMapMany(highest -> Flux.range(0, asked.size())
                        .map(i -> new Fence(asked.get(i).getKey(), asked.get(i).getValue(), highest[i])));
    }

    /** Parses the reply of {@link Fences#highestToken}, which is empty for a resource without a fence. */
    public static Optional<FencingToken> token(String reply) {
        if (reply.isEmpty()) {
            return Optional.empty();
        }
        int at = reply.indexOf('@');
        return Optional.of(new FencingToken(Long.parseLong(reply, 0, at, 10), Holder.parse(reply.substring(at + 1))));
    }
}
