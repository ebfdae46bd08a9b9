package io.reactivelock.micrometer;

import io.reactivelock.shared.internal.Texts;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.util.Loggers;

/** Limits the distinct values of a tag, because meters are never removed. Thread-safe. */
final class GroupLimit {
    private static final int MAX_GROUPS = 1_000;

    private final Set<String> groups = ConcurrentHashMap.newKeySet();
    private boolean hasWarned;

    /** Returns the group, or {@code other} if it exceeds the limit. The result for a group never changes. */
    String tag(String group) {
        return groups.contains(group) ? group : add(group);
    }

    private synchronized String add(String group) {
        if (groups.size() < MAX_GROUPS || groups.contains(group)) {
            groups.add(group);
            return group;
        }
        if (!hasWarned) {
            hasWarned = true;
            Loggers.getLogger(GroupLimit.class)
                    .warn(
                            "The meters have reached their limit of {} groups, so {} and all later groups are tagged"
                                    + " 'other'. Start each name with a fixed prefix and a colon, as in 'cart:42'",
                            MAX_GROUPS,
                            Texts.quoted(group));
        }
        return "other";
    }
}
