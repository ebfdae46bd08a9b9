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
import io.reactivelock.shared.internal.Texts;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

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
 * <p>In a Cluster, a key with a closing brace needs a hash tag. The keys {@code a} and <code>{a}</code> share one fence,
 * so an advance of {@code a} fails once <code>{a}</code> has advanced. Both failures are permanent.
 *
 * <p>Lettuce sends a command again if its reply is lost with the connection. The guard then runs no script of {@link
 * #eval} again, and reports each failure as an unknown outcome. It cannot see these repeats through a wrapper of
 * Lettuce's commands: a script can then run twice, and every failed write has an unknown outcome.
 *
 * <p>Thread-safe. The guard neither closes nor replaces the connection. See {@code docs/fencing-other-stores.md}.
 */
public final class RedisFencingGuard extends RecordFencingGuard {
    private static final Logger LOG = Loggers.getLogger(RedisFencingGuard.class);
    private static final AtomicBoolean WARNED_OF_WRAPPER = new AtomicBoolean();

    /** The scripts add a text to this code: Redis 7 and Valkey put ERR before an error of one word. */
    private static final String REFUSED = "FENCED";

    private static final String READ = "return redis.call('GET', KEYS[1])";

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

    /** KEYS[2] is the marker. */
    private static final String ADVANCE_BRACED = ADVANCE + "redis.call('SET', KEYS[2], 'braced')";

    private static final String ADVANCE_UNTAGGED = """
            if redis.call('GET', KEYS[2]) == 'braced' then
              return redis.error_reply('FOREIGNKEY the keys x and {x} share one fence, which {x} uses; rename one key')
            end
            """ + ADVANCE;

    private static final String SET = "return redis.call('SET', KEYS[1], ARGV[1], 'KEEPTTL')";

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

    /** Null if the commands are a wrapper. */
    private final @Nullable ScriptSender sender;

    private RedisFencingGuard(RedisScriptingReactiveCommands<String, String> commands, FencingGuardOptions options) {
        super(options);
        this.commands = Objects.requireNonNull(commands, "commands");
        this.sender = commands instanceof AbstractRedisReactiveCommands<String, String> lettuce
                ? new ScriptSender(lettuce)
                : null;
        if (sender == null && !WARNED_OF_WRAPPER.getAndSet(true)) {
            LOG.warn(
                    "A script of RedisFencingGuard can run twice after a reconnect, because {} is no class of Lettuce;"
                            + " pass connection.reactive()",
                    commands.getClass().getName());
        }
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
        return write(key, token, SET, true, ScriptOutputType.STATUS, value).then();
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
     * most once. After an unknown outcome, read the key before you repeat the call.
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
        return write(key, token, script, false, Objects.requireNonNull(type, "type"), arguments);
    }

    private <T> Mono<T> write(
            String key,
            FencingToken token,
            String script,
            boolean repeatable,
            ScriptOutputType type,
            String... arguments) {
        String[] keys = {key, FenceKeys.fence(key)};
        String[] values = Stream.concat(Stream.of(arguments), Stream.of(token.value() + " " + token.holder()))
                .toArray(String[]::new);
        Flux<T> sent = sender == null
                ? commands.<T>eval(CHECK + script, type, keys, values).onErrorMap(ScriptSender::unknown)
                : sender.eval(CHECK + script, repeatable, type, keys, values);
        return guarded(key, token, explained(key, sent).next());
    }

    @Override
    protected Mono<Void> raise(String key, FencingToken token) {
        StoredFence fence = new StoredFence(token.value(), token.holder().toString());
        if (FenceKeys.isBraced(key)) {
            return store(ADVANCE_BRACED, key, fence, FenceKeys.fence(key), FenceKeys.marker(key));
        }
        if (FenceKeys.hasHashTag(key)) {
            return store(ADVANCE, key, fence, FenceKeys.fence(key));
        }
        // With the key itself, a Cluster already rejects the advance if the fence has another slot.
        return store(ADVANCE_UNTAGGED, key, fence, FenceKeys.fence(key), FenceKeys.marker(key), key);
    }

    @Override
    protected Mono<Void> replaceFence(String key, StoredFence fence) {
        return store(REPLACE, key, fence, FenceKeys.fence(key));
    }

    /** A wrapper's refusal stays one: a higher fence has replaced any effect, and {@code withLock} needs its token. */
    private Mono<Void> store(String script, String key, StoredFence fence, String... keys) {
        String[] values = {String.valueOf(fence.token()), fence.holder()};
        Flux<String> sent = sender == null
                ? commands.<String>eval(script, ScriptOutputType.STATUS, keys, values)
                        .onErrorMap(e -> !hasCode(e, REFUSED), ScriptSender::unknown)
                : sender.eval(script, true, ScriptOutputType.STATUS, keys, values);
        return explained(key, sent).then();
    }

    private static <T> Flux<T> explained(String key, Flux<T> sent) {
        return sent.onErrorResume(e -> hasCode(e, REFUSED), e -> refused())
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
                ? commands.eval(READ, ScriptOutputType.VALUE, keys)
                : sender.eval(READ, true, ScriptOutputType.VALUE, keys, new String[0]);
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
