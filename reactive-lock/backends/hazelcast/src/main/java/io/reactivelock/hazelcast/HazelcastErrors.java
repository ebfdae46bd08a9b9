package io.reactivelock.hazelcast;

import com.hazelcast.client.HazelcastClientNotActiveException;
import com.hazelcast.core.HazelcastException;
import com.hazelcast.core.HazelcastInstanceNotActiveException;
import com.hazelcast.cp.exception.CPGroupDestroyedException;
import com.hazelcast.spi.exception.DistributedObjectDestroyedException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;

/** Classifies the errors of Hazelcast as permanent, transient or unknown. */
final class HazelcastErrors {
    private HazelcastErrors() {}

    static LockBackendException of(String name, Throwable error) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        Throwable root = error;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        Kind kind = isPermanent(root) ? Kind.PERMANENT : hadNoEffect(root) ? Kind.TRANSIENT : Kind.UNKNOWN;
        return new LockBackendException(name, kind, "Hazelcast: " + root.getMessage(), error);
    }

    /** Lists the possible causes. Hazelcast cannot tell them apart, because listing CP members needs a majority too. */
    static LockBackendException unanswered(String name, Duration timeout) {
        return new LockBackendException(
                name,
                Kind.UNKNOWN,
                "Hazelcast: the CP subsystem did not reply within " + Texts.duration(timeout) + "."
                        + " It is unreachable, is starting, or has lost its majority, as after a rolling restart."
                        + " After each restart, call promoteToCPMember() on the new member, and removeCPMember()"
                        + " for a crashed one. If the majority is gone, stop all lock holders and call reset(),"
                        + " which forgets all locks. See docs/stores/records.md",
                null);
    }

    private static boolean isPermanent(Throwable root) {
        // a plain HazelcastException means that the CP subsystem is not enabled
        return root.getClass().equals(HazelcastException.class)
                || root instanceof HazelcastInstanceNotActiveException
                || root instanceof HazelcastClientNotActiveException
                || root instanceof DistributedObjectDestroyedException
                || root instanceof SecurityException
                || root instanceof UnsupportedOperationException;
    }

    /** A destroyed group has no locks. Any other error can end an invocation that Hazelcast has sent before. (A12) */
    private static boolean hadNoEffect(Throwable root) {
        return root instanceof CPGroupDestroyedException;
    }
}
