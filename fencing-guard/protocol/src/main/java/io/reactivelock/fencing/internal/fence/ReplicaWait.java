package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Waits until a lock holder's tokens have reached a replica. The replica then has all writes of earlier holders,
 * because those committed before the fence advanced. The read is never redirected, because the right pool could only be
 * guessed. (E24)
 *
 * @param pool the name of the replica's pool
 * @param primaries the guards of the databases that the replica may follow. An advance in an unrelated one is harmless
 */
public record ReplicaWait(String pool, Flux<? extends FencingGuard> primaries, FencingGuardOptions options) {
    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * Completes once the replica shows each token.
     *
     * @param isReadable whether the pool's user may read the fences
     * @param read reads a lock's token on the connection that the holder will use, because the pool's next connection
     *     may lead to another replica
     */
    public Mono<Void> until(Map<String, FencingToken> tokens, boolean isReadable, Function<String, Mono<String>> read) {
        if (!isReadable) {
            return Mono.error(() -> new FencingGuardException(
                    FencingGuardException.Kind.PERMANENT,
                    "a read under a lock cannot tell whether the replica behind the pool '" + pool
                            + "' has caught up; grant its user SELECT on fencing_guard, or accept outdated reads with"
                            + " reactive-lock.fencing.exclude",
                    null));
        }
        tokens.forEach(Advances::noteReplicaRead);
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(held -> awaitToken(held.getKey(), held.getValue(), read))
                .then();
    }

    /** Unless the replica already has the token, advances the fence on the primaries and polls the replica. */
    private Mono<Long> awaitToken(String lock, FencingToken token, Function<String, Mono<String>> read) {
        Duration limit = options.lockTimeout();
        Mono<Long> replicated = read.apply(lock).map(Long::parseLong).filter(seen -> seen >= token.value());
        Mono<Long> lagging = Mono.error(() -> new FencingGuardException(
                FencingGuardException.Kind.TRANSIENT,
                "read under lock '" + FencingGuardException.excerpt(lock) + "': the replica behind the pool '" + pool
                        + "' has not caught up within " + Texts.duration(limit)
                        + "; send locked reads to the primary, or accept outdated ones with reactive-lock.fencing.exclude",
                null));
        return replicated
                .timeout(options.replyTimeout(), lagging)
                .switchIfEmpty(primaries
                        .concatMap(primary -> primary.advance(lock, token))
                        .then(replicated
                                .repeatWhenEmpty(tries -> tries.concatMap(_ -> Mono.delay(POLL)))
                                .timeout(limit, lagging)));
    }
}
