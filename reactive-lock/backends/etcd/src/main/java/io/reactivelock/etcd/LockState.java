package io.reactivelock.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.TxnResponse;
import io.reactivelock.Holder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a lock at one revision.
 *
 * @param entries the holder, followed by the waiters
 * @param raised the last token if a token was raised above the revisions, otherwise 0
 * @param raisedAt the revision that stored the raised token, or 0
 * @param justWritten whether the request that read this state also wrote its holder's entry, with a fresh etcd lease.
 *     Revisions cannot tell this, because they stand still on an idle server
 */
record LockState(String name, long revision, List<LockEntry> entries, long raised, long raisedAt, boolean justWritten) {
    /** Parses the reply to a conditional write of an entry. Its last operation has read the lock. */
    static LockState of(String name, TxnResponse answer) {
        int last = answer.getResponsesCount() - 1;
        return of(
                name,
                answer.getHeader().getRevision(),
                answer.getResponses(last).getResponseRange(),
                answer.getSucceeded());
    }

    static LockState of(String name, RangeResponse answer) {
        return of(name, answer.getHeader().getRevision(), answer, false);
    }

    private static LockState of(String name, long revision, RangeResponse answer, boolean justWritten) {
        List<LockEntry> entries = new ArrayList<>(answer.getKvsCount());
        long raised = 0;
        long raisedAt = 0;
        for (KeyValue stored : answer.getKvsList()) {
            if (EtcdKeys.isRaised(stored.getKey())) {
                raised = number(name, stored);
                raisedAt = stored.getModRevision();
            } else {
                entries.add(LockEntry.of(name, stored));
            }
        }
        entries.sort(Comparator.comparingLong(LockEntry::created));
        return new LockState(name, revision, entries, raised, raisedAt, justWritten);
    }

    private static long number(String name, KeyValue stored) {
        try {
            return Long.parseLong(stored.getValue().toStringUtf8());
        } catch (NumberFormatException e) {
            throw EtcdErrors.foreign(name, stored.getKey(), e);
        }
    }

    boolean isHeldBy(Holder holder) {
        return placeOf(holder) == 0;
    }

    /** Returns the place in the queue: 0 if the holder has the lock, -1 if its entry is missing or revoked. */
    int placeOf(Holder holder) {
        for (int i = 0; i < entries.size(); i++) {
            if (entries.get(i).holder().equals(holder) && !entries.get(i).revoked()) {
                return i;
            }
        }
        return -1;
    }

    /** Returns how long the lock stays held at most without a renewal, or null if it is free. */
    @Nullable
    Duration remaining() {
        return entries.isEmpty() ? null : entries.get(0).leaseTime();
    }
}
