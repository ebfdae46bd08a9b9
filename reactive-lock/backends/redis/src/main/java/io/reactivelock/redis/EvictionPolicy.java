package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulConnection;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Asks which keys the server may evict, after each connect and reconnect, and chooses the scripts for that. No lock
 * command is sent before the first reply. (D5)
 *
 * <pre>
 * maxmemory-policy      | scripts
 * ----------------------+---------------------------------------------------------------------------
 * noeviction            | the plain ones
 * volatile-*, or hidden | those with {@code copies.lua}
 * any other             | the plain ones if maxmemory is 0; otherwise each call asks again, and fails
 * </pre>
 */
final class EvictionPolicy implements RedisConnectionStateListener {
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
    private volatile @Nullable StatefulConnection<String, String> watched;

    /** Asks a new connection. The previous reply counts until this one has come. */
    void watch(StatefulConnection<String, String> connection) {
        stop();
        watched = connection;
        connection.addListener(this);
        ask(connection);
    }

    void stop() {
        StatefulConnection<String, String> connection = watched;
        if (connection != null) {
            connection.removeListener(this);
        }
    }

    @Override
    public void onRedisConnected(RedisChannelHandler<?, ?> connected, SocketAddress address) {
        StatefulConnection<String, String> connection = watched;
        if (connection != null) {
            ask(connection);
        }
    }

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

    private void ask(StatefulConnection<String, String> connection) {
        lastQuery = RedisScript.send(
                        connection, MasterRead.INFO, () -> RedisScript.args().add("memory"))
                .timeout(REPLY_TIMEOUT)
                .defaultIfEmpty("")
                .onErrorReturn(RedisErrors::isForbidden, "")
                .doOnNext(this::learn)
                .then()
                .toFuture();
    }

    /** Applies a reply to {@code INFO memory}. Throws if the server may evict any key. */
    private void learn(String info) {
        Matcher reported = POLICY.matcher(info);
        String policy = reported.find() ? reported.group(1) : null;
        if (policy == null || policy.startsWith("volatile-")) {
            evicts = Evicts.EXPIRING_KEYS;
        } else if (policy.equals("noeviction") || NO_LIMIT.matcher(info).find()) {
            evicts = Evicts.NO_KEYS;
        } else {
            evicts = Evicts.UNKNOWN_KEYS;
            throw new RedisCommandExecutionException("EVICTION maxmemory-policy is " + policy);
        }
    }
}
