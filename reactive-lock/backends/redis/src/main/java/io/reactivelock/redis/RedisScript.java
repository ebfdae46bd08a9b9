package io.reactivelock.redis;

import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.Base16;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.protocol.RedisCommand;
import io.reactivelock.shared.internal.Resources;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Loads a Lua script, and sends scripts and plain commands. Text is UTF-8, regardless of the connection's codec. */
final class RedisScript {
    private static final Pattern LOADFILE = Pattern.compile("loadfile\\('([a-z-]+\\.lua)'\\)");

    /** Read in advance, because {@link #withCopies} runs on an event loop. */
    private static final String COPIES = source("copies.lua");

    /** The first argument of EVAL. */
    final byte[] text;

    /** The first argument of EVALSHA. A server knows the digest once it has run the text. */
    final byte[] digest;

    /** Whether a call must declare the copies of its keys, after all other keys. */
    final boolean keepsCopies;

    private final String source;
    private volatile @Nullable RedisScript withCopies;

    /** Declares {@code KEEPS_COPIES} and the variable of {@code publish.lua} before the source. */
    private RedisScript(String source, boolean keepsCopies) {
        String body = "local UNSENT, KEEPS_COPIES = '', " + keepsCopies + "\n" + source;
        this.source = source;
        this.keepsCopies = keepsCopies;
        this.text = ScriptFormat.bytes(
                keepsCopies ? "local function run(KEYS, ARGV, redis)\n" + body + "\nend\n" + COPIES : body);
        this.digest = ScriptFormat.bytes(Base16.digest(text));
    }

    static RedisScript load(String resource) {
        return of(source(resource));
    }

    static RedisScript of(String source) {
        return new RedisScript(source, false);
    }

    /** Returns this script inside {@code copies.lua}, which protects its keys from eviction. */
    RedisScript withCopies() {
        RedisScript wrapped = withCopies;
        if (wrapped == null) {
            wrapped = new RedisScript(source, true);
            withCopies = wrapped;
        }
        return wrapped;
    }

    /** Reads a script. Redis has no files, so each {@code loadfile('name.lua')} becomes that file as a function. */
    static String source(String resource) {
        return LOADFILE.matcher(read(resource))
                .replaceAll(call -> Matcher.quoteReplacement("(function(...)\n" + source(call.group(1)) + "\nend)"));
    }

    private static String read(String resource) {
        return Resources.text(RedisScript.class.getResourceAsStream(resource), resource);
    }

    /** Runs a script whose effect does not matter after a failure. */
    Mono<String> run(StatefulConnection<String, String> connection, List<String> keys, List<byte[]> values) {
        return run(connection, keys, values, () -> {});
    }

    /**
     * Sends the digest, and then the text if the server does not know it.
     *
     * @param onLostReply as for a {@link TrackedCommand}
     */
    Mono<String> run(
            StatefulConnection<String, String> connection,
            List<String> keys,
            List<byte[]> values,
            Runnable onLostReply) {
        return send(connection, CommandType.EVALSHA, () -> args(digest, keys, values), onLostReply)
                .onErrorResume(
                        RedisNoScriptException.class,
                        e -> send(connection, CommandType.EVAL, () -> args(text, keys, values), onLostReply));
    }

    private static CommandArgs<String, String> args(byte[] script, List<String> keys, List<byte[]> values) {
        CommandArgs<String, String> args = args().add(script).add(keys.size()).addKeys(keys);
        values.forEach(args::add);
        return args;
    }

    static CommandArgs<String, String> args() {
        return new CommandArgs<>(StringCodec.UTF8);
    }

    /** Sends a command at every subscription. A cancellation withdraws a command that Lettuce has not written yet. */
    static Mono<String> send(
            StatefulConnection<String, String> connection,
            ProtocolKeyword type,
            Supplier<CommandArgs<String, String>> args) {
        return send(connection, type, args, () -> {});
    }

    private static Mono<String> send(
            StatefulConnection<String, String> connection,
            ProtocolKeyword type,
            Supplier<CommandArgs<String, String>> args,
            Runnable onLostReply) {
        return Mono.fromFuture(() -> dispatch(connection, type, args.get(), onLostReply));
    }

    /**
     * Sends a command now. Cancelling the result withdraws a command that Lettuce has not written yet.
     *
     * <p>The reply must be one string, never an array. If a reply is cut off, Lettuce repeats the command and reads the
     * new reply into the same output, so an array would start with the elements of the old reply.
     */
    static AsyncCommand<String, String, String> dispatch(
            StatefulConnection<String, String> connection,
            ProtocolKeyword type,
            CommandArgs<String, String> args,
            Runnable onLostReply) {
        AsyncCommand<String, String, String> command = new AsyncCommand<>(new TrackedCommand(type, args, onLostReply));
        RedisCommand<String, String, String> wrapper = connection.dispatch(command);
        if (wrapper != command) {
            // A Cluster connection writes the wrapper, which would not see a cancellation.
            command.onComplete((value, error) -> {
                if (error != null) {
                    wrapper.completeExceptionally(error);
                }
            });
        }
        return command;
    }
}
