package io.reactivelock.fencing.redis;

import io.lettuce.core.AbstractRedisReactiveCommands;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.reactive.RedisScriptingReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.internal.cleanup.CleanupRules;
import io.reactivelock.fencing.internal.cleanup.FenceRefresh;
import io.reactivelock.shared.internal.Texts;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A fencing guard that rejects writes of stale holders to a Redis key. The resource is the key. Its fence is a second
 * key in the same Cluster slot, {@code fence:{<key>}}. One script checks the fence and writes.
 *
 * <pre>{@code
 * RedisFencingGuard guard = RedisFencingGuard.create(connection.commands(RedisReactiveCommands.factory()));
 * guard.withLock(locks, LockRequest.of("stock:42"),
 *                 lease -> readStock().flatMap(units -> guard.set(String.valueOf(units - 1))))
 *         .block();
 * }</pre>
 *
 * <p>The fence is as durable as the data: a failover that loses writes can lose the last advance, and a restored backup
 * has an old fence. The server must not evict keys.
 *
 * <p>In a Cluster, a key with a closing brace needs a hash tag. The keys {@code a} and <code>{a}</code> share one fence,
 * so an advance of {@code a} fails once <code>{a}</code> has advanced. Both failures are permanent.
 *
 * <p>A fence with a timestamp as its token expires after the {@linkplain FencingGuardOptions#cleanupAge(Duration)
 * cleanup age} without use, unless the server could then evict it, or the token is for any resource.
 *
 * <p>Lettuce sends a command again if its reply is lost with the connection. The guard then runs no script of {@link
 * #eval} again, and reports each failure as an unknown outcome. It cannot see these repeats through a wrapper of
 * Lettuce's commands, so it then rejects {@code eval}, and every failed write has an unknown outcome.
 *
 * <p>Thread-safe. The guard neither closes nor replaces the connection. See {@code docs/fencing-other-stores.md}.
 */
public final class RedisFencingGuard extends RecordFencingGuard {
    /** Errors that precede a script's first write. Redis 6 puts the place in the script before the code. */
    private static final Pattern TRANSIENT = Pattern.compile(
            "(?:ERR .*@user_script: ?\\d+: -)?(?:READONLY|LOADING|BUSY|MASTERDOWN|NOREPLICAS|MISCONF|OOM|CLUSTERDOWN|TRYAGAIN) ");

    private final RedisScriptingReactiveCommands<String, String> commands;

    /** Null if the commands are a wrapper. */
    private final @Nullable ScriptSender sender;

    private final Duration cleanupAge;
    private final FenceRefresh refresh;

    private RedisFencingGuard(RedisScriptingReactiveCommands<String, String> commands, FencingGuardOptions options) {
        super(options);
        this.commands = Objects.requireNonNull(commands, "commands");
        this.sender = commands instanceof AbstractRedisReactiveCommands<String, String> lettuce
                ? new ScriptSender(lettuce)
                : null;
        this.cleanupAge = options.cleanupAge().orElse(CleanupRules.DEFAULT_AGE);
        this.refresh = new FenceRefresh(
                options,
                (tokens, minAge) -> Flux.fromIterable(tokens)
                        .concatMapDelayError(this::extend)
                        .then());
    }

    /**
     * Creates a guard with default options.
     *
     * @param commands Lettuce's reactive commands of a standalone server, a master or a Cluster; the guard does not
     *     close the connection. Before Lettuce 7.8, {@code connection.reactive()} returns them
     * @return the guard
     */
    public static RedisFencingGuard create(RedisScriptingReactiveCommands<String, String> commands) {
        return create(commands, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param commands Lettuce's reactive commands of a standalone server, a master or a Cluster; the guard does not
     *     close the connection. Before Lettuce 7.8, {@code connection.reactive()} returns them
     * @param options the number of grants, the cleanup age and the observer; the timeouts are ignored
     * @return the guard
     */
    public static RedisFencingGuard create(
            RedisScriptingReactiveCommands<String, String> commands, FencingGuardOptions options) {
        return new RedisFencingGuard(commands, options);
    }

    /**
     * Sets the key's value and keeps its expiry. The holder must have advanced, and may repeat the call after an
     * unknown outcome.
     *
     * @param key the key, which is the resource
     * @param token the lease's fencing token
     * @param value the new value
     * @return a Mono that completes when the value is written
     */
    public Mono<Void> set(String key, FencingToken token, String value) {
        return write(key, token, FenceScripts.SET, true, ScriptOutputType.STATUS, value)
                .then();
    }

    /**
     * Calls {@link #set(String, FencingToken, String)} with the lease in the Reactor Context.
     *
     * @param value the new value
     * @return a Mono that completes when the value is written
     */
    public Mono<Void> set(String value) {
        return withCurrentLease(lease -> set(lease.name(), lease.token(), value));
    }

    /**
     * Checks the fence and runs a script on the key, atomically. The holder must have advanced. The script runs at
     * most once. After an unknown outcome, read the key before you repeat the call. On a wrapper of Lettuce's commands,
     * the call fails as permanent.
     *
     * @param key the key, which is the resource; {@code KEYS[1]} in the script
     * @param token the lease's fencing token
     * @param script a Lua script that reads and writes this key
     * @param type the script's output type
     * @param arguments {@code ARGV[1]} and so on
     * @param <T> the type of the result
     * @return the script's result, or empty for nil
     */
    public <T> Mono<T> eval(String key, FencingToken token, String script, ScriptOutputType type, String... arguments) {
        Mono<T> write = write(key, token, script, false, Objects.requireNonNull(type, "type"), arguments);
        return sender != null
                ? write
                : Mono.error(() -> new FencingGuardException(
                        Kind.PERMANENT,
                        "eval could run its script twice after a reconnect, because "
                                + commands.getClass().getName()
                                + " is no class of Lettuce; pass the connection's own commands",
                        null));
    }

    private <T> Mono<T> write(
            String key,
            FencingToken token,
            String script,
            boolean repeatable,
            ScriptOutputType type,
            String... arguments) {
        String[] keys = {key, FenceKeys.fence(key)};
        String[] values = Stream.concat(Stream.of(arguments), Stream.of(ttlMillis(token.value()), stored(token)))
                .toArray(String[]::new);
        Flux<T> sent = sender == null
                ? commands.<T>eval(FenceScripts.CHECK + script, type, keys, values)
                        .onErrorMap(ScriptSender::unknown)
                : sender.eval(FenceScripts.CHECK + script, repeatable, type, keys, values);
        return guarded(key, token, explained(key, sent).next());
    }

    @Override
    protected Mono<Void> raise(String key, FencingToken token) {
        refresh.start();
        StoredFence fence = StoredFence.of(token);
        // Renewals extend only the fence of the lock's own name.
        String ttl = token.lock() == null ? "0" : ttlMillis(token.value());
        if (FenceKeys.isBraced(key)) {
            return store(FenceScripts.ADVANCE_BRACED, key, fence, ttl, FenceKeys.fence(key), FenceKeys.marker(key));
        }
        if (FenceKeys.hasHashTag(key)) {
            return store(FenceScripts.ADVANCE, key, fence, ttl, FenceKeys.fence(key));
        }
        // With the key itself, a Cluster already rejects the advance if the fence has another slot.
        return store(FenceScripts.ADVANCE_UNTAGGED, key, fence, ttl, FenceKeys.fence(key), FenceKeys.marker(key), key);
    }

    @Override
    protected Mono<Void> replaceFence(String key, StoredFence fence) {
        return store(FenceScripts.REPLACE, key, fence, ttlMillis(fence.token()), FenceKeys.fence(key));
    }

    /** A wrapper's refusal stays one: a higher fence has replaced any effect, and {@code withLock} needs its token. */
    private Mono<Void> store(String script, String key, StoredFence fence, String ttl, String... keys) {
        String[] values = {String.valueOf(fence.token()), fence.holder(), ttl};
        Flux<String> sent = sender == null
                ? commands.<String>eval(script, ScriptOutputType.STATUS, keys, values)
                        .onErrorMap(e -> !hasCode(e, FenceScripts.REFUSED), ScriptSender::unknown)
                : sender.eval(script, true, ScriptOutputType.STATUS, keys, values);
        return explained(key, sent).then();
    }

    /** Extends the fence of a lease's own name, if it has that token and an expiry. */
    private Mono<Void> extend(FencingToken token) {
        String[] keys = {FenceKeys.fence(Objects.requireNonNull(token.lock()))};
        return commands.eval(
                        FenceScripts.EXTEND, ScriptOutputType.INTEGER, keys, ttlMillis(token.value()), stored(token))
                .then();
    }

    /** Returns 0 for a fence that must not expire. */
    private String ttlMillis(long token) {
        return String.valueOf(CleanupRules.isTimestamp(token) ? cleanupAge.toMillis() : 0);
    }

    private static String stored(FencingToken token) {
        return token.value() + " " + token.holder();
    }

    private static <T> Flux<T> explained(String key, Flux<T> sent) {
        return sent.onErrorResume(e -> hasCode(e, FenceScripts.REFUSED), e -> refused())
                .onErrorMap(
                        e -> hasCode(e, "CROSSSLOT") || hasCode(e, "ERR CROSSSLOT"),
                        e -> new FencingGuardException(
                                Kind.PERMANENT,
                                "in a Cluster, a key with '}' needs a hash tag such as {name}, unlike "
                                        + Texts.quoted(key),
                                e));
    }

    @Override
    protected Mono<StoredFence> read(String key) {
        String[] keys = {FenceKeys.fence(key)};
        Flux<String> sent = sender == null
                ? commands.eval(FenceScripts.READ, ScriptOutputType.VALUE, keys)
                : sender.eval(FenceScripts.READ, true, ScriptOutputType.VALUE, keys, new String[0]);
        return sent.next()
                .map(fence -> fence.split(" ", -1))
                .map(parts -> new StoredFence(Long.parseLong(parts[0]), parts[1]));
    }

    /** Classifies a failure. An error reply means that nothing was written, unless the user's script wrote first. */
    @Override
    protected @Nullable Kind kind(Throwable failure) {
        if (failure instanceof RedisCommandExecutionException
                && TRANSIENT.matcher(String.valueOf(failure.getMessage())).lookingAt()) {
            return Kind.TRANSIENT;
        }
        if (failure instanceof RedisCommandExecutionException) {
            return hasCode(failure, "FOREIGNKEY") ? Kind.PERMANENT : null;
        }
        // Lettuce passes on the error of a broken socket, and cancels the commands of a closed connection.
        return failure instanceof RedisException
                        || failure instanceof IOException
                        || failure instanceof CancellationException
                ? Kind.UNKNOWN
                : null;
    }

    private static boolean hasCode(Throwable failure, String code) {
        return failure instanceof RedisCommandExecutionException reply
                && String.valueOf(reply.getMessage()).startsWith(code);
    }
}
