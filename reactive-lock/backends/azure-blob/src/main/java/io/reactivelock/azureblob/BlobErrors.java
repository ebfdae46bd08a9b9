package io.reactivelock.azureblob;

import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobStorageException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.util.Arrays;

/** Classifies the errors of Azure Storage. Statuses 409 and 412 have many causes, so their error code decides. */
final class BlobErrors {
    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final int TIMEOUT = 408;
    private static final int THROTTLED = 429;
    private static final int SERVER_ERROR = 500;

    private BlobErrors() {}

    static boolean isMissing(Throwable failure) {
        return status(failure) == NOT_FOUND || has(failure, BlobErrorCode.CONTAINER_BEING_DELETED);
    }

    static boolean isBlobMissing(Throwable failure) {
        return has(failure, BlobErrorCode.BLOB_NOT_FOUND);
    }

    static boolean isHeldByAnother(Throwable failure) {
        return has(
                failure,
                BlobErrorCode.LEASE_ALREADY_PRESENT,
                BlobErrorCode.LEASE_ID_MISSING,
                BlobErrorCode.LEASE_ID_MISMATCH_WITH_BLOB_OPERATION,
                BlobErrorCode.LEASE_IS_BREAKING_AND_CANNOT_BE_ACQUIRED);
    }

    /** Returns whether the caller has no lease on the blob, which may be free. */
    static boolean isNotHeld(Throwable failure) {
        return isHeldByAnother(failure)
                || has(
                        failure,
                        BlobErrorCode.LEASE_LOST,
                        BlobErrorCode.LEASE_ID_MISMATCH_WITH_LEASE_OPERATION,
                        BlobErrorCode.LEASE_NOT_PRESENT_WITH_LEASE_OPERATION,
                        BlobErrorCode.LEASE_NOT_PRESENT_WITH_BLOB_OPERATION,
                        BlobErrorCode.LEASE_IS_BROKEN_AND_CANNOT_BE_RENEWED,
                        BlobErrorCode.LEASE_IS_BREAKING_AND_CANNOT_BE_CHANGED,
                        BlobErrorCode.LEASE_ALREADY_BROKEN);
    }

    /** Returns whether the blob changed after it was read, possibly by an earlier try of the same request. */
    static boolean isChanged(Throwable failure) {
        return has(failure, BlobErrorCode.CONDITION_NOT_MET, BlobErrorCode.BLOB_ALREADY_EXISTS);
    }

    static boolean isDenial(Throwable failure) {
        return status(failure) == UNAUTHORIZED || status(failure) == FORBIDDEN;
    }

    static boolean isPermanent(Throwable failure) {
        return kind(failure) == Kind.PERMANENT;
    }

    static LockBackendException of(String lockName, Throwable failure) {
        return failure instanceof LockBackendException known
                ? known
                : new LockBackendException(lockName, kind(failure), "Azure Storage: " + failure.getMessage(), failure);
    }

    /** Treats throttling as unknown too: an earlier request of the call, or try of the SDK, may have succeeded. */
    private static Kind kind(Throwable failure) {
        if (isNotHeld(failure)) {
            return Kind.TRANSIENT;
        }
        int status = status(failure);
        boolean passes = status == 0 || status == TIMEOUT || status == THROTTLED || status >= SERVER_ERROR;
        return passes || isChanged(failure) ? Kind.UNKNOWN : Kind.PERMANENT;
    }

    private static boolean has(Throwable failure, BlobErrorCode... codes) {
        return failure instanceof BlobStorageException answer
                && Arrays.asList(codes).contains(answer.getErrorCode());
    }

    private static int status(Throwable failure) {
        return failure instanceof BlobStorageException answer ? answer.getStatusCode() : 0;
    }
}
