package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.net.ConnectException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Classifies failures of gRPC and etcd as transient, permanent or of unknown outcome. */
final class EtcdErrors {
    private EtcdErrors() {}

    static LockBackendException of(String what, Throwable error) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        if (isOldToken(error)) {
            return failed(what, Kind.TRANSIENT, "the login to etcd has expired; try again", error);
        }
        Status status = Status.fromThrowable(error);
        return switch (status.getCode()) {
            case UNAVAILABLE, FAILED_PRECONDITION, ABORTED ->
                wasNotSent(error)
                        ? failed(
                                what,
                                Kind.TRANSIENT,
                                "cannot reach an etcd member that has a leader"
                                        + "; check the endpoints, and that a majority runs",
                                error)
                        : failed(
                                what,
                                Kind.UNKNOWN,
                                "the outcome of the request to etcd is unknown; check the server, and try again",
                                error);
            case DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL ->
                failed(what, Kind.UNKNOWN, "no reply from etcd; check the server and the network", error);
            // etcd applies the transaction that crosses its quota, and gRPC drops a reply that is too large. (A12)
            case RESOURCE_EXHAUSTED ->
                says(error, "too many requests")
                        ? failed(what, Kind.TRANSIENT, "etcd is overloaded; try again later", error)
                        : failed(
                                what,
                                Kind.UNKNOWN,
                                "etcd is out of space, or a message is too large; see etcdctl alarm list",
                                error);
            case NOT_FOUND ->
                failed(
                        what,
                        Kind.TRANSIENT,
                        "the etcd lease expired before it was used; try again, or raise leaseTime",
                        error);
            case UNAUTHENTICATED, PERMISSION_DENIED ->
                failed(what, Kind.PERMANENT, "etcd denied access; check the user, the password and the role", error);
            case UNIMPLEMENTED -> failed(what, Kind.PERMANENT, "etcd 3.4 or newer is required", error);
            default -> failed(what, Kind.PERMANENT, "etcd rejected the request", error);
        };
    }

    /** Returns whether another member can take the request, because this member is unreachable or has no leader. */
    static boolean wasNotSent(Throwable error) {
        return says(error, "etcdserver: no leader")
                || has(error, ConnectException.class)
                || has(error, UnknownHostException.class);
    }

    /** Returns whether the connection ended under a call, without a word from etcd. */
    static boolean lostConnection(Throwable error) {
        return Status.fromThrowable(error).getCode() == Status.Code.UNAVAILABLE
                && !says(error, "etcdserver:")
                && !wasNotSent(error);
    }

    /** Returns whether the member is silent, has no leader, or is only a learner. Its connection may still be open. */
    static boolean isUselessConnection(Throwable error) {
        return Status.fromThrowable(error).getCode() == Status.Code.DEADLINE_EXCEEDED
                || says(error, "etcdserver: no leader")
                || says(error, "not supported for learner");
    }

    /**
     * Returns whether the auth token has expired or the cluster's users have changed. Versions before 3.4.19 and 3.5.2
     * send the last text.
     */
    static boolean isOldToken(Throwable error) {
        return says(error, "invalid auth token")
                || says(error, "revision of auth store is old")
                || says(error, "revision in header is old");
    }

    private static boolean says(Throwable error, String text) {
        String description = Status.fromThrowable(error).getDescription();
        return description != null && description.contains(text);
    }

    private static boolean has(Throwable error, Class<? extends Throwable> type) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return true;
            }
        }
        return false;
    }

    static LockBackendException foreign(String name, ByteString key, Throwable cause) {
        return failed(
                name,
                Kind.PERMANENT,
                "the key '" + key.toStringUtf8() + "' was not written by a lock client; delete it",
                cause);
    }

    /** Returns whether the error reports a {@link #foreign} key. */
    static boolean isForeign(Throwable error) {
        return error instanceof LockBackendException && error.getCause() instanceof IllegalArgumentException;
    }

    /** Returns the error for a reply that may have come from a deposed leader. */
    static LockBackendException leaderChanged(String what) {
        return failed(what, Kind.UNKNOWN, "the etcd leader changed during the renewal", null);
    }

    private static LockBackendException failed(String what, Kind kind, String message, @Nullable Throwable cause) {
        String reason = cause == null || cause.getMessage() == null ? "" : ": " + cause.getMessage();
        return new LockBackendException(what, kind, message + reason, cause);
    }
}
