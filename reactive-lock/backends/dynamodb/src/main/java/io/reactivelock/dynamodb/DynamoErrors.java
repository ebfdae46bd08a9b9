package io.reactivelock.dynamodb;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.util.Objects;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/** Classifies the errors of DynamoDB and its SDK as permanent or unknown. */
final class DynamoErrors {
    private static final int SERVER_ERROR = 500;

    /** Another Region is writing the item. Older SDKs have no class for this code. */
    private static final String REGION_CONFLICT = "ReplicatedWriteConflictException";

    private DynamoErrors() {}

    static LockBackendException of(String name, Throwable error) {
        if (error instanceof LockBackendException known) {
            return known;
        }
        // the SDK retries and reports only the last error, so an earlier try may have succeeded
        return new LockBackendException(
                name, isRefused(error) ? Kind.PERMANENT : Kind.UNKNOWN, "DynamoDB: " + error.getMessage(), error);
    }

    /**
     * Returns whether a retry is useless, as with a missing table, a missing permission or a wrong key schema. Only the
     * refusal of the first attempt proves that the call had no effect. (A12)
     */
    private static boolean isRefused(Throwable error) {
        return error instanceof SdkServiceException answer
                && Objects.requireNonNullElse(answer.numAttempts(), 1) <= 1
                && !isRegionConflict(answer)
                && answer.statusCode() < SERVER_ERROR
                && !answer.isThrottlingException()
                && !answer.isClockSkewException();
    }

    private static boolean isRegionConflict(SdkServiceException error) {
        return error instanceof AwsServiceException answer
                && answer.awsErrorDetails() != null
                && REGION_CONFLICT.equals(answer.awsErrorDetails().errorCode());
    }
}
