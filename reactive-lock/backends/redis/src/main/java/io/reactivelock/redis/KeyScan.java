package io.reactivelock.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.reactivelock.shared.internal.Texts;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Finds keys with SCAN. A pass has one round for each key pattern on each master. Its cursor has a hash of
 * the masters too: a SCAN cursor means nothing to another server, so a pass starts again after a failover.
 */
final class KeyScan {
    /** The keys that one SCAN visits. Redis can exceed this by the rest of one hash bucket. */
    static final int KEYS_PER_STEP = 500;

    private static final Pattern CURSOR = Pattern.compile("(\\p{XDigit}{1,8})-(\\d{1,6})-(\\d{1,40})");
    private static final String START = "0";

    private final List<KeyPattern> patterns;

    /** The place of a step in its pass. */
    record Position(int masters, int round, String scanCursor) {
        String text() {
            return Integer.toHexString(masters) + '-' + round + '-' + scanCursor;
        }
    }

    /** The keys that one SCAN found, and the cursor of the next step. */
    record Step(
            KeyPattern pattern, List<String> keys, @Nullable String next) {
        /** Returns the lock names of the keys, held or not. */
        List<String> names() {
            return keys.stream().map(pattern::name).filter(Objects::nonNull).toList();
        }
    }

    KeyScan(List<KeyPattern> patterns) {
        this.patterns = patterns;
    }

    /** Emits whether the server offers SCAN to this user. */
    static Mono<Boolean> isAllowed(StatefulConnection<String, String> connection) {
        return Mono.fromFuture(() -> send(connection, START, ScriptKeys.COPY))
                .thenReturn(true)
                .onErrorReturn(RedisErrors::isForbidden, false);
    }

    Position position(@Nullable String cursor) {
        if (cursor == null) {
            return new Position(0, 0, START);
        }
        Matcher parts = CURSOR.matcher(cursor);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "a cursor must come from the previous step, but was " + Texts.quoted(cursor));
        }
        return new Position(
                Integer.parseUnsignedInt(parts.group(1), 16), Integer.parseInt(parts.group(2)), parts.group(3));
    }

    /** Runs one SCAN. The server id identifies a single master; a Cluster's connection knows its own masters. */
    Mono<Step> step(StatefulConnection<String, String> connection, String serverId, String prefix, Position asked) {
        if (!(connection instanceof StatefulRedisClusterConnection<String, String> cluster)) {
            return scan(connection, prefix, validate(asked, serverId.hashCode(), 1), 1);
        }
        List<String> masters = cluster.getPartitions().stream()
                .filter(node -> node.getRole().isUpstream() && !node.hasNoSlots())
                .map(RedisClusterNode::getNodeId)
                .sorted()
                .toList();
        if (masters.isEmpty()) {
            return Mono.error(new RedisCommandExecutionException("CLUSTERDOWN no master has slots"));
        }
        Position from = validate(asked, masters.hashCode(), masters.size());
        return Mono.fromFuture(() -> cluster.getConnectionAsync(masters.get(from.round() / patterns.size())), true)
                // Lettuce would buffer the SCAN until the node is back. (G7)
                .flatMap(node -> node.isOpen()
                        ? scan(node, prefix, from, masters.size())
                        : Mono.error(RedisErrors.notConnected(node)));
    }

    private Position validate(Position asked, int masters, int servers) {
        boolean fits = asked.masters() == masters && asked.round() < servers * patterns.size();
        return fits ? asked : new Position(masters, 0, START);
    }

    private Mono<Step> scan(StatefulConnection<String, String> server, String prefix, Position from, int servers) {
        KeyPattern pattern = patterns.get(from.round() % patterns.size());
        return Mono.fromFuture(() -> send(server, from.scanCursor(), pattern.glob(prefix)))
                .map(reply -> {
                    String scanCursor = reply.get(0);
                    int round = scanCursor.equals(START) ? from.round() + 1 : from.round();
                    boolean isLast = round == servers * patterns.size();
                    return new Step(
                            pattern,
                            reply.subList(1, reply.size()),
                            isLast ? null : new Position(from.masters(), round, scanCursor).text());
                });
    }

    private static AsyncCommand<String, String, List<String>> send(
            StatefulConnection<String, String> server, String cursor, String glob) {
        CommandArgs<String, String> args = RedisScript.args()
                .add(cursor)
                .add("MATCH")
                .add(ScriptFormat.bytes(glob))
                .add("COUNT")
                .add(KEYS_PER_STEP);
        var command = new AsyncCommand<>(new Command<>(MasterRead.SCAN, new ScanReply(), args));
        server.dispatch(command);
        return command;
    }

    /**
     * Reads the cursor, then the keys. If a reply is cut off, Lettuce reads the repeated reply into the same output. So
     * only the last array counts, and the string before it.
     */
    private static final class ScanReply extends CommandOutput<String, String, List<String>> {
        ScanReply() {
            super(StringCodec.UTF8, new ArrayList<>());
        }

        @Override
        public void multi(int count) {
            output.subList(0, Math.max(0, output.size() - 1)).clear();
        }

        @Override
        public void set(ByteBuffer bytes) {
            output.add(codec.decodeValue(bytes));
        }
    }
}
