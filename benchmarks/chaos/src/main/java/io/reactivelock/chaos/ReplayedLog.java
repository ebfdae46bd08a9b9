package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.LockLog.Change;
import io.reactivelock.chaos.fault.LockLog.Entered;
import io.reactivelock.chaos.fault.LockLog.Left;
import io.reactivelock.chaos.fault.LockLog.Marked;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Replays the servers' own log, in which a lock always belongs to the first place in its queue. This finds a lease that
 * was handed out while another holder had the lock, even if the two holders never collided.
 */
final class ReplayedLog {
    /** The places of each lock, in their order. */
    private final Map<String, Map<String, Long>> queues = new HashMap<>();

    /** Grants of different locks can share a token. */
    private record Turn(String lock, long token) {}

    /** For each turn, a time before which its holder certainly did not have the lock yet. */
    private final Map<Turn, Long> notBefore = new HashMap<>();

    private long time = Long.MIN_VALUE;

    /** @param log all changes of one span */
    ReplayedLog(List<Change> log) {
        log.forEach(this::replay);
    }

    private void replay(Change change) {
        if (change instanceof Marked mark) {
            time = mark.nanoTime();
        } else if (change instanceof Entered entered) {
            Map<String, Long> places = queues.computeIfAbsent(entered.lock(), lock -> new LinkedHashMap<>());
            // a ZooKeeper node that moves to another session is created again, and keeps its place and its token
            places.putIfAbsent(entered.place(), entered.token());
            noteFirst(entered.lock(), places);
        } else if (change instanceof Left left) {
            Map<String, Long> places = queues.getOrDefault(left.lock(), new LinkedHashMap<>());
            places.remove(left.place());
            noteFirst(left.lock(), places);
        }
    }

    private void noteFirst(String lock, Map<String, Long> places) {
        places.values().stream().findFirst().ifPresent(token -> notBefore.putIfAbsent(new Turn(lock, token), time));
    }

    /** Reports a violation if the servers had not granted the lock by the time its lease was handed out. */
    Optional<Violation> check(HistoryEntry.Granted grant) {
        Long since = notBefore.get(new Turn(grant.resource(), grant.token().value()));
        if (since != null && since <= grant.handedOut()) {
            return Optional.empty();
        }
        return Optional.of(new Violation(
                HistoryRule.HELD_ON_RECORD,
                since == null
                        ? "the servers never gave this lock to its holder: " + grant
                        : "the servers gave this lock to its holder " + (since - grant.handedOut())
                                + " ns after the lease was handed out, or later: " + grant,
                grant.handedOut()));
    }

    /** Returns the places that are still taken. */
    List<String> taken() {
        return queues.entrySet().stream()
                .flatMap(queue -> queue.getValue().keySet().stream().map(place -> queue.getKey() + " " + place))
                .toList();
    }
}
