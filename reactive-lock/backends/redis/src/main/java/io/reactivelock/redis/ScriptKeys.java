package io.reactivelock.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Names the keys of one key prefix, and knows which of them a call declares. Strict servers reject undeclared keys. */
final class ScriptKeys {
    /** The keys that one call declares. */
    enum Scope {
        /** The keys of its locks, and the keys that all locks share. */
        SERVER,
        /** The keys of one lock. */
        SLOT,
        /** The command's key alone: while a slot moves, Redis rejects several keys unless all of them exist. */
        MOVING_SLOT
    }

    /** The suffix of a key's copy; see {@code copies.lua}. */
    static final String COPY = ":copy";

    static final byte[][] COPY_SUFFIX = bytes(COPY);
    static final byte[][] QUEUE_SUFFIXES = bytes(":wait", ":waiters");
    static final byte[][] LEGACY_SUFFIXES = bytes(":lock", ":token", ":wait", ":waiters");
    private static final byte[][] NONE = {};
    private static final String PERMITS = ":permits";

    private final AtomicReference<RedisTopology> topology;
    private final String prefix;
    private final String suffix;
    private final @Nullable String legacyPrefix;
    private final byte[][] shared;
    private final byte[][] otherKind;
    private final byte[][] otherKindAndCopy;

    private ScriptKeys(
            AtomicReference<RedisTopology> topology,
            String prefix,
            String suffix,
            @Nullable String legacyPrefix,
            byte[][] shared) {
        this.topology = topology;
        this.prefix = prefix;
        this.suffix = suffix;
        this.legacyPrefix = legacyPrefix;
        this.shared = shared;
        String otherKindSuffix = suffix.isEmpty() ? PERMITS : "";
        this.otherKind = bytes(otherKindSuffix);
        this.otherKindAndCopy = bytes(otherKindSuffix, otherKindSuffix + COPY);
    }

    /**
     * Creates the keys of locks.
     *
     * @param topology shared by all users of the same connections, so that one CROSSSLOT reply informs all of them
     */
    static ScriptKeys ofLocks(AtomicReference<RedisTopology> topology, String prefix, @Nullable String legacyPrefix) {
        return new ScriptKeys(topology, prefix, "", legacyPrefix, bytes(prefix + ":wake:clients", prefix + ":watched"));
    }

    static ScriptKeys ofPermits(AtomicReference<RedisTopology> topology, String prefix) {
        return new ScriptKeys(topology, prefix, PERMITS, null, NONE);
    }

    private static byte[][] bytes(String... texts) {
        return Stream.of(texts).map(ScriptFormat::bytes).toArray(byte[][]::new);
    }

    /**
     * Returns a key whose hash tag is the lock name, so that all keys of a lock share a slot. A hash tag ends at the
     * first closing brace, so the name's own are escaped. A prefix has no braces. (A8)
     */
    static String key(String prefix, String name, String suffix) {
        return prefix + ":{" + tag(name) + '}' + suffix;
    }

    static String tag(String name) {
        return name.indexOf('}') < 0 && name.indexOf('%') < 0
                ? name
                : name.replace("%", "%25").replace("}", "%7D");
    }

    /** Returns the kinds of keys of which a held or awaited name has at least one. */
    List<KeyPattern> patterns(boolean withCopies) {
        List<KeyPattern> patterns = new ArrayList<>(List.of(new KeyPattern(prefix, suffix)));
        if (legacyPrefix != null) {
            patterns.addAll(List.of(new KeyPattern(legacyPrefix, ":lock"), new KeyPattern(legacyPrefix, ":wait")));
        }
        if (withCopies) {
            patterns.add(new KeyPattern(prefix, suffix + COPY));
        }
        return patterns;
    }

    /** Returns the key of a name's lock or permits. */
    String of(String name) {
        return key(prefix, name, suffix);
    }

    boolean arePermits() {
        return !suffix.isEmpty();
    }

    /** Returns the keys that {@code in-use.lua} reads, as suffixes of the lock's key. */
    byte[][] otherKindSuffixes(boolean withCopies) {
        return withCopies ? otherKindAndCopy : otherKind;
    }

    String lockOf(String name) {
        return key(prefix, name, "");
    }

    boolean hasLegacy() {
        return legacyPrefix != null;
    }

    /** Returns the common start of a lock's legacy keys. */
    String legacy(String name) {
        return key(Objects.requireNonNull(legacyPrefix, "legacyPrefix"), name, "");
    }

    /** Returns the keys that a call declares once, for all of its locks. */
    byte[][] shared(Scope scope) {
        return scope == Scope.SERVER ? shared : NONE;
    }

    /** Returns the keys for a call of {@code renew.lua}. */
    List<String> ofRenewals(List<String> names, Scope scope, boolean withCopies) {
        List<String> keys = new ArrayList<>(names.size() + 1);
        names.forEach(name -> keys.add(of(name)));
        if (hasLegacy()) {
            names.forEach(name -> keys.add(legacy(name) + ":lock"));
        }
        if (scope == Scope.SERVER) {
            keys.add(prefix + ":watched");
        } else if (renewalsReadQueues(scope)) {
            names.forEach(name -> keys.addAll(List.of(of(name) + ":wait", of(name) + ":waiters")));
        }
        if (withCopies && scope != Scope.MOVING_SLOT) {
            names.forEach(name -> keys.add(of(name) + COPY));
        }
        return keys;
    }

    /** Returns whether a renewal looks for the quiet waiters of {@link ClusterWaiters}. */
    private boolean renewalsReadQueues(Scope scope) {
        return scope == Scope.SLOT && topology() == RedisTopology.CLUSTER && !hasLegacy();
    }

    RedisTopology topology() {
        return Objects.requireNonNull(topology.get());
    }

    /** Returns the scope in which a rejected call can be repeated, or null. Remembers that a server has shards. */
    @Nullable
    Scope narrow(Scope rejected, Throwable error) {
        if (rejected == Scope.SERVER && RedisErrors.isCrossSlot(error)) {
            topology.set(RedisTopology.SHARDED);
            return Scope.SLOT;
        }
        return rejected == Scope.SLOT && RedisErrors.isSlotMoving(error) ? Scope.MOVING_SLOT : null;
    }
}
