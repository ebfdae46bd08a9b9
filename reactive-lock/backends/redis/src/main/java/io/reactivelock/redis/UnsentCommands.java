package io.reactivelock.redis;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.DefaultEndpoint;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.reactivelock.shared.internal.Warnings;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The commands that the operating system has yet to deliver on a silent connection. After an orderly close, it goes on
 * trying for minutes. An abandoned acquire would then arrive after its own release, and take a lock for nobody. (A14)
 */
final class UnsentCommands {

    private static final Logger LOG = Loggers.getLogger(UnsentCommands.class);

    private static final ForeignMember CHANNEL = field(named("io.lettuce.core.protocol.DefaultEndpoint"), "channel");

    /** The default writer of Lettuce 7 extends the first of these, and gives it the same delegate. */
    private static final ForeignMember INNER_WRITER = field(
            named("io.lettuce.core.protocol.CommandExpiryWriter", "io.lettuce.core.CommandListenerWriter"), "delegate");

    private UnsentCommands() {}

    /** Makes the close of a connection drop these commands. */
    static void dropAtClose(StatefulConnection<String, String> connection) {
        if (connection instanceof RedisChannelHandler<?, ?> handler) {
            dropAtClose(handler.getChannelWriter());
        }
    }

    /** Lettuce has no method for the channel. It wraps its endpoint in writers for timeouts and listeners. */
    private static void dropAtClose(Object outermost) {
        try {
            Object writer = outermost;
            while (writer != null && !(writer instanceof DefaultEndpoint)) {
                writer = INNER_WRITER.of(writer);
            }
            if (CHANNEL.of(writer) instanceof Channel channel) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
        } catch (ChannelException closed) {
            LOG.trace("The socket is closed already");
        } catch (ReflectiveOperationException otherVersion) {
            LOG.debug("Could not find the socket of a connection", otherVersion);
            Warnings.logOnce("This version of Lettuce hides its socket. After a network outage, an abandoned acquire"
                    + " can therefore keep its lock for one lease time. Use the version that this library depends on.");
        }
    }

    private static ForeignType named(String... names) {
        return new ForeignType(member -> member.setAccessible(true), names);
    }
}
