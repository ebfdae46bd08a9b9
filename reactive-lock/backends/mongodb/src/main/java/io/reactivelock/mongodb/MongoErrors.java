package io.reactivelock.mongodb;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoOperationTimeoutException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoSocketOpenException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.MongoWriteException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.util.Set;

/** Classifies the errors of MongoDB and its driver as permanent, transient or unknown. */
final class MongoErrors {
    /** Unauthorized, AuthenticationFailed and ReadConcernMajorityNotEnabled. */
    private static final Set<Integer> REFUSED = Set.of(13, 18, 148);

    /** Codes of a step-down, a shutdown, an interruption, a conflict, a time limit or an unreachable shard. */
    private static final Set<Integer> INTERRUPTED =
            Set.of(6, 7, 24, 50, 89, 91, 112, 133, 134, 189, 262, 9001, 10107, 11600, 11601, 11602, 13435, 13436);

    private MongoErrors() {}

    static LockBackendException of(String name, Throwable error) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        // the driver retries a write once and reports only the second error, so the first try may have succeeded
        Kind kind = isRefused(error) ? Kind.PERMANENT : wasNotSent(error) ? Kind.TRANSIENT : Kind.UNKNOWN;
        return new LockBackendException(name, kind, "MongoDB: " + error.getMessage(), error);
    }

    private static boolean isRefused(Throwable error) {
        return error instanceof MongoSecurityException
                || (error instanceof MongoWriteException write && !INTERRUPTED.contains(write.getCode()))
                || isDenial(error);
    }

    /** Returns whether the server rejected the whole command, as it can also reject the driver's repeat of it. */
    static boolean isDenial(Throwable error) {
        return error instanceof MongoCommandException command && REFUSED.contains(command.getErrorCode());
    }

    /** Returns whether the driver found no server or got no connection. */
    private static boolean wasNotSent(Throwable error) {
        return error instanceof MongoSocketOpenException
                || (error instanceof MongoTimeoutException && !(error instanceof MongoOperationTimeoutException));
    }
}
