package io.reactivelock.redis;

import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * A command that notices a lost reply. Lettuce writes such a command again after a reconnect, or fails it with an error
 * about that second write. Neither outcome tells what the first write did. (A12)
 */
final class TrackedCommand extends Command<String, String, String> {
    private final Runnable onLostReply;
    private volatile boolean unanswered;

    /** @param onLostReply runs before the command ends, on any thread and possibly several times */
    TrackedCommand(ProtocolKeyword type, CommandArgs<String, String> args, Runnable onLostReply) {
        super(type, null, args);
        this.onLostReply = onLostReply;
        this.output = new ValueOutput<>(StringCodec.UTF8) {
            // An error reply is an answer. Lettuce writes the command again if that reply is a redirect.
            @Override
            public void setError(ByteBuffer reply) {
                unanswered = false;
                super.setError(reply);
            }
        };
    }

    @Override
    public void encode(ByteBuf out) {
        reportLostReply();
        unanswered = true;
        super.encode(out);
    }

    @Override
    public boolean completeExceptionally(Throwable error) {
        reportLostReply();
        return super.completeExceptionally(error);
    }

    private void reportLostReply() {
        if (unanswered) {
            onLostReply.run();
        }
    }
}
