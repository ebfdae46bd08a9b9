package io.reactivelock.redis;

import java.util.List;
import reactor.core.publisher.Mono;

/** Publishes a message on a chosen node of a Cluster. A plain {@code PUBLISH} has no key that could choose the node. */
final class NodePublisher {
    private static final RedisScript SCRIPT = RedisScript.of("local function publish(...)\n"
            + RedisScript.source("publish.lua") + "\nend\npublish(unpack(ARGV))\nreturn UNSENT");

    private NodePublisher() {}

    /** Publishes on the node that serves the key, or on any other if that node refuses. */
    static Mono<Void> publish(LazyConnection<?> connection, String key, String channel, String message) {
        List<byte[]> values = List.of(ScriptFormat.bytes(channel), ScriptFormat.bytes(message));
        return connection
                .get()
                .flatMap(opened -> SCRIPT.run(opened, List.of(key), values)
                        .flatMap(reply -> UnsentMessages.publish(opened, reply)));
    }
}
