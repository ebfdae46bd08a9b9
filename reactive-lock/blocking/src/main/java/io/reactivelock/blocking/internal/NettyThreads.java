package io.reactivelock.blocking.internal;

import static io.reactivelock.shared.internal.reflection.ForeignMember.method;

import io.reactivelock.shared.internal.Warnings;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;

/**
 * Recognises Netty event loops, including those of Vert.x and Lettuce, without depending on Netty. The thread's class
 * is not enough, because Vert.x workers and Netty's executors for blocking handlers use the same class.
 */
final class NettyThreads {
    private static final ForeignType EVENT_LOOPS = named("io.netty.channel.EventLoop");
    private static final ForeignMember CURRENT_EXECUTOR =
            method(named("io.netty.util.internal.ThreadExecutorMap"), "currentExecutor");

    private static final boolean ARE_RECOGNISED = probe();

    private NettyThreads() {}

    private static ForeignType named(String name) {
        return new ForeignType(member -> member.setAccessible(true), name);
    }

    private static boolean probe() {
        if (EVENT_LOOPS.visibleFrom(NettyThreads.class).isEmpty()) {
            return false;
        }
        try {
            CURRENT_EXECUTOR.callFrom(NettyThreads.class);
            return true;
        } catch (ReflectiveOperationException otherVersion) {
            Warnings.logOnce("Netty's event loops cannot be recognised, so blocking calls on them are not rejected."
                    + " Use Netty 4.1 or 4.2, and on the module path export io.netty.util.internal to"
                    + " io.reactivelock.blocking.");
            return false;
        }
    }

    static boolean isInEventLoop() {
        try {
            Object executor = ARE_RECOGNISED ? CURRENT_EXECUTOR.callFrom(NettyThreads.class) : null;
            return executor != null && EVENT_LOOPS.isInstance(executor);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Netty did not report the executor of this thread", e);
        }
    }
}
