package io.reactivelock.fencing.redis;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;

import io.lettuce.core.AbstractRedisReactiveCommands;
import io.lettuce.core.RedisException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.reactive.RedisScriptingReactiveCommands;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.BaseRedisCommandBuilder;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import reactor.core.publisher.Flux;
import reactor.util.retry.Retry;

/**
 * Sends the scripts of the guard. After a reconnect, Lettuce writes every unanswered command again, so a script could run
 * twice, and an error reply could follow its effect. This class notices the second write. (A12)
 */
final class ScriptSender extends BaseRedisCommandBuilder<String, String> {
    /** Takes the place of a script that must not run again, because Lettuce needs a reply for each command. */
    private static final String SUBSTITUTE = "return redis.error_reply('NOTREPEATED the script was not sent again')";

    private static final Duration RECONNECT_PAUSE = Duration.ofMillis(100);

    private static final ForeignMember CODEC_OF_CLUSTER = field(
            new ForeignType(
                    member -> member.setAccessible(true), "io.lettuce.core.cluster.StatefulRedisClusterConnectionImpl"),
            "codec");

    private final AbstractRedisReactiveCommands<String, String> commands;

    ScriptSender(AbstractRedisReactiveCommands<String, String> commands) {
        super(codecOf(commands.getConnection()));
        this.commands = commands;
    }

    /** Lettuce 6 has {@code getCodec} only on the class of a connection to one server. */
    private static RedisCodec<String, String> codecOf(StatefulConnection<String, String> connection) {
        if (connection instanceof StatefulRedisConnectionImpl<String, String> single) {
            return single.getCodec();
        }
        try {
            return connection.getCodec();
        } catch (NoSuchMethodError lettuce6) {
            return codecOfCluster(connection);
        }
    }

    @SuppressWarnings("unchecked") // the field has the type parameters of its connection
    private static RedisCodec<String, String> codecOfCluster(StatefulConnection<String, String> connection) {
        try {
            return (RedisCodec<String, String>) Objects.requireNonNull(CODEC_OF_CLUSTER.of(connection));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the codec of this connection cannot be read; use Lettuce 7", e);
        }
    }

    /** Returns a failure that hides an error reply, which may have followed an effect. */
    static RedisException unknown(Throwable failure) {
        return new RedisException("the script may have run before this failure: " + failure.getMessage(), failure);
    }

    /**
     * Works like {@link RedisScriptingReactiveCommands#eval}. Each failure after a lost reply is {@link #unknown}.
     *
     * @param repeatable false if a second run of the script could have a second effect
     */
    <T> Flux<T> eval(String script, boolean repeatable, ScriptOutputType type, String[] keys, String[] values) {
        long pauses = commands.getConnection().getTimeout().dividedBy(RECONNECT_PAUSE);
        return this.<T>send(script, repeatable, type, keys, values)
                .retryWhen(Retry.fixedDelay(pauses, RECONNECT_PAUSE)
                        .filter(Unsent.class::isInstance)
                        .onRetryExhaustedThrow((retry, last) -> last.failure()));
    }

    private <T> Flux<T> send(String script, boolean repeatable, ScriptOutputType type, String[] keys, String[] values) {
        return Flux.defer(() -> {
            CommandArgs<String, String> args = new CommandArgs<>(codec)
                    .add(script.getBytes(commands.getConnection().getOptions().getScriptCharset()))
                    .add(keys.length)
                    .addKeys(keys)
                    .addValues(values);
            Eval<T> eval = new Eval<>(newScriptOutput(codec, type), args, repeatable);
            return commands.createFlux(() -> eval)
                    .onErrorMap(e -> eval.lostReply, ScriptSender::unknown)
                    .onErrorMap(e -> e instanceof IOException && !eval.unanswered, Unsent::new);
        });
    }

    /**
     * Lettuce buffers commands while it reconnects. But once a load balancer has reset such an attempt, it fails them
     * with that old error until it is connected. The script then waits here, as long as the buffer would. (A13)
     */
    private static final class Unsent extends RedisException {
        private static final long serialVersionUID = 1;

        Unsent(Throwable cause) {
            super("not connected: " + cause.getMessage(), cause);
        }
    }

    private static final class Eval<T> extends Command<String, String, T> {
        private final boolean repeatable;
        private volatile boolean unanswered;
        private volatile boolean lostReply;

        Eval(CommandOutput<String, String, T> output, CommandArgs<String, String> args, boolean repeatable) {
            super(CommandType.EVAL, output, args);
            this.repeatable = repeatable;
        }

        @Override
        public void encode(ByteBuf out) {
            if (unanswered) {
                lostReply = true;
            }
            unanswered = true;
            if (lostReply && !repeatable) {
                CommandArgs<String, String> substitute =
                        new CommandArgs<>(StringCodec.UTF8).add(SUBSTITUTE).add(0);
                new Command<>(CommandType.EVAL, output, substitute).encode(out);
            } else {
                super.encode(out);
            }
        }

        /** A redirect is an answer without an effect. Lettuce reads it here before it writes the command again. */
        @Override
        public CommandOutput<String, String, T> getOutput() {
            String error = output.getError();
            if (error != null && (error.startsWith("MOVED ") || error.startsWith("ASK "))) {
                unanswered = false;
            }
            return output;
        }
    }
}
