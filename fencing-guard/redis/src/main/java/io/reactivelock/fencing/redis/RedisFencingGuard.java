package io.reactivelock.fencing.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.reactive.RedisScriptingReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import java.util.Objects;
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
 * RedisFencingGuard guard = RedisFencingGuard.create(connection.reactive());
 * guard.withLock(locks, LockRequest.of("stock:42"),
 *                 lease -> readStock().flatMap(units -> guard.set(String.valueOf(units - 1))))
 *         .block();
 * }</pre>
 *
 * <p>The fence is as durable as the data: a failover that loses writes can lose the last advance, and a restored backup
 * has an old fence. The server must not evict keys.
 *
 * <p>Thread-safe. The guard neither closes nor replaces the connection. See {@code docs/fencing-other-stores.md}.
 */
public final class RedisFencingGuard extends RecordFencingGuard {
    /** The scripts add a text to this code: Redis 7 and Valkey put ERR before an error of one word. */
    private static final String REFUSED = "FENCED";

    /** Errors that precede a script's first write. Redis 6 puts the place in the script before the code. */
    private static final Pattern TRANSIENT = Pattern.compile(
            "(?:ERR .*@user_script: ?\\d+: -)?(?:READONLY|LOADING|BUSY|MASTERDOWN|NOREPLICAS|MISCONF|OOM|CLUSTERDOWN|TRYAGAIN) ");

    /** Refuses a token below the fence. Compares strings of digits, because Lua numbers are not exact above 2^53. */
    private static final String COMPARE = """
            local fence, token, holder = redis.call('GET', KEYS[1]), ARGV[1], ARGV[2]
            local last, owner = string.match(fence or '', '^(%d+) (%x+)$')
            if fence and not last then
              return redis.error_reply('FOREIGNKEY the fence key holds a foreign value')
            elseif fence and (#token < #last or #token == #last and token < last) then
              return redis.error_reply('FENCED the token is stale')
            end
            """;

    private static final String ADVANCE = COMPARE + """
            if token == last and holder ~= owner then
              return redis.error_reply('FENCED the token is stale')
            end
            redis.call('SET', KEYS[1], token .. ' ' .. holder)
            """;

    private static final String REPLACE = COMPARE + """
            if not fence then
              return redis.error_reply('FENCED the key has no fence')
            end
            redis.call('SET', KEYS[1], token .. ' ' .. holder)
            """;

    /** Runs before the user's script, and removes the guard's key and argument from KEYS and ARGV. */
    private static final String CHECK = """
            if redis.call('GET', table.remove(KEYS)) ~= table.remove(ARGV) then
              return redis.error_reply('FENCED the token is stale')
            end
            """;

    private final RedisScriptingReactiveCommands<String, String> commands;

    private RedisFencingGuard(RedisScriptingReactiveCommands<String, String> commands, FencingGuardOptions options) {
        super(options);
        this.commands = Objects.requireNonNull(commands, "commands");
    }

    /**
     * Creates a guard with default options.
     *
     * @param commands {@code connection.reactive()} of a standalone server, a master or a Cluster; the guard does not
     *     close the connection
     * @return the guard
     */
    public static RedisFencingGuard create(RedisScriptingReactiveCommands<String, String> commands) {
        return create(commands, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param commands {@code connection.reactive()} of a standalone server, a master or a Cluster; the guard does not
     *     close the connection
     * @param options the number of grants that {@code withLock} tries, and the observer; the timeouts are ignored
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
        return eval(key, token, "return redis.call('SET', KEYS[1], ARGV[1], 'KEEPTTL')", ScriptOutputType.STATUS, value)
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
     * Checks the fence and runs a script on the key, atomically. The holder must have advanced. After an unknown
     * outcome, read the key before you repeat the call.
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
        String[] all = Stream.concat(Stream.of(arguments), Stream.of(token.value() + " " + token.holder()))
                .toArray(String[]::new);
        Flux<T> sent = commands.eval(CHECK + script, type, new String[] {key, fenceKey(key)}, all);
        return guarded(
                key,
                token,
                sent.onErrorResume(RedisFencingGuard::isRefusal, e -> refused()).next());
    }

    @Override
    protected Mono<Void> raise(String key, FencingToken token) {
        return store(ADVANCE, key, token.value(), token.holder().toString());
    }

    @Override
    protected Mono<Void> replaceFence(String key, StoredFence fence) {
        return store(REPLACE, key, fence.token(), fence.holder());
    }

    private Mono<Void> store(String script, String key, long token, String holder) {
        return commands.eval(
                        script, ScriptOutputType.STATUS, new String[] {fenceKey(key)}, String.valueOf(token), holder)
                .onErrorResume(RedisFencingGuard::isRefusal, e -> refused())
                .then();
    }

    @Override
    protected Mono<StoredFence> read(String key) {
        return commands.<String>eval(
                        "return redis.call('GET', KEYS[1])", ScriptOutputType.VALUE, new String[] {fenceKey(key)})
                .next()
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
        if (failure instanceof RedisCommandExecutionException reply) {
            return String.valueOf(reply.getMessage()).startsWith("FOREIGNKEY") ? Kind.PERMANENT : null;
        }
        return failure instanceof RedisException ? Kind.UNKNOWN : null;
    }

    private static boolean isRefusal(Throwable failure) {
        return failure instanceof RedisCommandExecutionException reply
                && String.valueOf(reply.getMessage()).startsWith(REFUSED);
    }

    /** Returns a key in the same slot. Redis hashes the text in the first braces, or else the whole key. */
    private static String fenceKey(String key) {
        int open = key.indexOf('{');
        int close = key.indexOf('}', open);
        return open >= 0 && close > open + 1 ? "fence:" + key : "fence:{" + key + "}";
    }
}
