package io.reactivelock.redis;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Publishes the messages that the server has refused to a script. {@code publish.lua} appends them to the reply. */
final class UnsentMessages {
    private static final Logger LOG = Loggers.getLogger(UnsentMessages.class);
    private static final String MARK = "\n>";

    private UnsentMessages() {}

    /** Starts to publish the messages of a reply, and returns the rest of that reply. */
    static String forward(StatefulConnection<String, String> connection, String reply) {
        int start = reply.indexOf(MARK);
        if (start < 0) {
            return reply;
        }
        publish(connection, reply).subscribe(null, e -> LOG.debug("A message was lost; its waiter will ask again", e));
        return reply.substring(0, start);
    }

    /** Publishes the messages of a reply in their order, without waiting for one before it sends the next. */
    static Mono<Void> publish(StatefulConnection<String, String> connection, String reply) {
        return Flux.fromArray(reply.split(MARK, -1))
                .skip(1)
                .flatMapDelayError(line -> Mono.fromFuture(() -> send(connection, line)), Integer.MAX_VALUE, 1)
                .then();
    }

    /** The channel counts as a key, so that a Cluster client sends the command to the channel's slot. */
    private static AsyncCommand<String, String, Long> send(StatefulConnection<String, String> connection, String line) {
        int space = line.indexOf(' ');
        CommandArgs<String, String> args =
                RedisScript.args().addKey(line.substring(0, space)).add(line.substring(space + 1));
        var command =
                new AsyncCommand<>(new Command<>(CommandType.PUBLISH, new IntegerOutput<>(StringCodec.UTF8), args));
        connection.dispatch(command);
        return command;
    }
}
