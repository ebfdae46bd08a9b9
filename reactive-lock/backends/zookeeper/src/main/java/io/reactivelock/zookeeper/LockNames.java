package io.reactivelock.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.net.URLDecoder;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zookeeper.KeeperException.ConnectionLossException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Divides the names of all containers into steps. ZooKeeper returns children only all at once, so the first step of a
 * pass reads them, and later steps reuse them. Any list that is as new as the first step has every lock that is held
 * throughout the pass. (O2)
 */
final class LockNames {
    private static final int NAMES_PER_STEP = 100;

    /** The room for an average name in the reply. It sets the number of names above which a pass does not even ask. */
    private static final int BYTES_PER_NAME = 32;

    /** The list of the latest unfinished pass. */
    private volatile @Nullable Snapshot latest;

    /**
     * @param changed the ID of the last transaction that created or deleted a container
     */
    private record Snapshot(long changed, NavigableSet<String> names) {}

    record Step(List<String> names, @Nullable String next) {}

    /**
     * The position of a pass.
     *
     * @param changed as in the list of the previous step
     * @param last the last name of the previous step
     */
    record Cursor(long changed, String last) {
        private static final Pattern TEXT = Pattern.compile("([0-9a-f]{1,16}):(.+)");

        static Cursor parse(String text) {
            Matcher parts = TEXT.matcher(text);
            String last = parts.matches() ? decoded(parts.group(2)) : null;
            if (last == null) {
                throw new IllegalArgumentException(
                        "cursor must come from the previous step, but was " + Texts.quoted(text));
            }
            return new Cursor(Long.parseUnsignedLong(parts.group(1), 16), last);
        }

        String text() {
            return Long.toHexString(changed) + ":" + LockQueue.encoded(last);
        }
    }

    Mono<Step> step(Session session, String prefix, @Nullable Cursor cursor) {
        Snapshot known = latest;
        boolean usable = cursor != null && known != null && known.changed >= cursor.changed;
        return (usable ? Mono.justOrEmpty(known) : read(session))
                .map(snapshot -> step(snapshot, prefix, cursor))
                .onErrorReturn(NoNodeException.class, new Step(List.of(), null));
    }

    private Step step(Snapshot snapshot, String prefix, @Nullable Cursor cursor) {
        NavigableSet<String> rest =
                cursor == null ? snapshot.names.tailSet(prefix, true) : snapshot.names.tailSet(cursor.last, false);
        List<String> names = rest.stream()
                .takeWhile(name -> name.startsWith(prefix))
                .limit(NAMES_PER_STEP)
                .toList();
        boolean full = names.size() == NAMES_PER_STEP;
        latest = full ? snapshot : null;
        return new Step(names, full ? new Cursor(snapshot.changed, names.get(NAMES_PER_STEP - 1)).text() : null);
    }

    private static Mono<Snapshot> read(Session session) {
        return session.requests
                .read(LockQueue.ROOT, false)
                .flatMap(root -> children(session, root.stat().getNumChildren()))
                .publishOn(Schedulers.boundedElastic()) // Sorting must not delay replies or timers.
                .map(LockNames::snapshot);
    }

    private static Mono<Requests.Children> children(Session session, int count) {
        int bytes = session.handle
                .getClientConfig()
                .getInt(ZKConfig.JUTE_MAXBUFFER, ZKClientConfig.CLIENT_MAX_PACKET_LENGTH_DEFAULT);
        String remedy = "; look locks up by name, or raise this client's jute.maxbuffer from " + bytes + " bytes";
        if (count > bytes / BYTES_PER_NAME) {
            String rule = "ZooKeeper can list at most " + bytes / BYTES_PER_NAME + " lock names, but has " + count;
            return Mono.error(new LockBackendException("list", Kind.PERMANENT, rule + remedy, null));
        }
        String event = "the connection broke while reading " + count + " lock names, which may not fit into one reply";
        return session.requests
                .children(LockQueue.ROOT)
                .onErrorMap(
                        ConnectionLossException.class,
                        e -> new LockBackendException("list", Kind.TRANSIENT, event + remedy, e));
    }

    private static Snapshot snapshot(Requests.Children containers) {
        NavigableSet<String> names = new TreeSet<>();
        for (String container : containers.names()) {
            String name = decoded(container);
            if (name != null) {
                names.add(name);
            }
        }
        return new Snapshot(containers.stat().getPzxid(), names);
    }

    /** Returns the lock name of a container, or null for the containers of notes and for foreign nodes. */
    private static @Nullable String decoded(String container) {
        try {
            String name = URLDecoder.decode(container, UTF_8);
            return LockQueue.encoded(name).equals(container) ? name : null;
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
