package io.reactivelock.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulConnection;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/**
 * Asks which keys the server may evict, after each connect and reconnect, and chooses the scripts for that. No lock
 * command is sent before the first reply. (D5)
 *
 * <pre>
 * maxmemory-policy      | scripts
 * ----------------------+---------------------------------------------------------------------------
 * noeviction            | the plain ones
 * volatile-*            | those with {@code copies.lua}; without SCAN, each call asks again, and fails
 * hidden                | those with {@code copies.lua}; without SCAN, the plain ones
 * any other             | the plain ones if maxmemory is 0; otherwise each call asks again, and fails
 * </pre>
 *
 * <p>Without SCAN, {@link CopySweep} cannot work, and the copies would fill the server.
 */
final class EvictionPolicy extends ServerWatch {
    private static final Pattern POLICY = Pattern.compile("\\bmaxmemory_policy:(\\S+)");
    private static final Pattern NO_LIMIT = Pattern.compile("\\bmaxmemory:0\\b");
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(1);

    private enum Evicts {
        NO_KEYS,
        EXPIRING_KEYS,
        /** The server has not answered yet, or has a policy that no script can make safe. */
        UNKNOWN_KEYS
    }

    private volatile Evicts evicts = Evicts.UNKNOWN_KEYS;
    private volatile CompletableFuture<Void> lastQuery = CompletableFuture.allOf();

    /** Returns whether calls may be sent without {@link #check}. */
    boolean isSafe() {
        return evicts != Evicts.UNKNOWN_KEYS;
    }

    /** Completes when calls may be sent. Fails if the server does not answer, or may evict any key. */
    Mono<Void> check(LazyConnection<?> source, StatefulConnection<String, String> connection) {
        return Mono.defer(() -> {
            if (isSafe()) {
                return Mono.empty();
            }
            if (!connection.isOpen()) {
                return source.watch(connection, Mono.error(RedisErrors.notConnected(connection)));
            }
            if (lastQuery.isDone() && !isSafe()) {
                ask(connection);
            }
            return source.watch(connection, Mono.fromFuture(lastQuery, true));
        });
    }

    boolean needsCopies() {
        return evicts == Evicts.EXPIRING_KEYS;
    }

    /** Returns the form of a script that this server needs. */
    RedisScript protect(RedisScript script) {
        return evicts == Evicts.NO_KEYS ? script : script.withCopies();
    }

    /** The previous reply counts until this one has come. */
    @Override
    void ask(StatefulConnection<String, String> connection) {
        lastQuery = RedisScript.send(
                        connection, MasterRead.INFO, () -> RedisScript.args().add("memory"))
                .defaultIfEmpty("")
                .onErrorReturn(RedisErrors::isForbidden, "")
                .flatMap(info -> learn(connection, info))
                .timeout(REPLY_TIMEOUT)
                .doOnNext(learned -> evicts = learned)
                .then()
                .toFuture();
    }

    /** Interprets a reply to {@code INFO memory}. Fails if no script can keep the locks safe. */
    private Mono<Evicts> learn(StatefulConnection<String, String> connection, String info) {
        Matcher reported = POLICY.matcher(info);
        if (!reported.find()) {
            return KeyScan.isAllowed(connection).map(canSweep -> canSweep ? Evicts.EXPIRING_KEYS : Evicts.NO_KEYS);
        }
        String policy = reported.group(1);
        boolean evictsNothing =
                policy.equals("noeviction") || NO_LIMIT.matcher(info).find();
        Mono<Evicts> withoutCopies = evictsNothing ? Mono.just(Evicts.NO_KEYS) : refuse(policy);
        return policy.startsWith("volatile-")
                ? KeyScan.isAllowed(connection)
                        .flatMap(canSweep -> canSweep ? Mono.just(Evicts.EXPIRING_KEYS) : withoutCopies)
                : withoutCopies;
    }

    private Mono<Evicts> refuse(String policy) {
        return Mono.error(() -> {
            evicts = Evicts.UNKNOWN_KEYS;
            return new RedisCommandExecutionException("EVICTION maxmemory-policy is " + policy);
        });
    }
}
