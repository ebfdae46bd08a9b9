package io.reactivelock.demo;

import io.lettuce.core.RedisException;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.r2dbc.spi.R2dbcTransientException;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockException;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import java.net.ConnectException;

/** Helpers that decide whether a failure is retried or reported to the user. */
final class DemoFailures {
    private DemoFailures() {}

    /** A signal that the last check before the write found the lease invalid. */
    static final class LeaseEnded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LeaseEnded() {
            super("the lease ended before the write");
        }
    }

    /** Returns whether to retry the sale. Ignores backend failures, which the lock client retries itself. */
    static boolean mayRetry(Throwable failure) {
        return failure instanceof LeaseEnded
                || failure instanceof LeaseLostException
                || failure instanceof StaleTokenException
                || failure instanceof R2dbcTransientException
                || failure instanceof R2dbcNonTransientResourceException
                || (failure instanceof FencingGuardException guard
                        && guard.kind() != FencingGuardException.Kind.PERMANENT);
    }

    /** Returns whether a server or an option caused the failure, rather than a bug in the demo. */
    static boolean isExpected(Throwable failure) {
        return failure instanceof DemoException
                || failure instanceof LockException
                || failure instanceof FencingException
                || failure instanceof R2dbcException
                || failure instanceof RedisException;
    }

    /** Describes the failure in one sentence. */
    static String sentence(Throwable failure) {
        if (failure instanceof DemoException) {
            return String.valueOf(failure.getMessage());
        }
        if (failure instanceof LockException || failure instanceof FencingException) {
            return failure.getMessage() + ".";
        }
        if (failure instanceof R2dbcException refused) {
            String state = refused.getSqlState();
            return "The database failed: " + refused.getMessage()
                    + (state == null ? "." : " (SQLSTATE " + state + ").");
        }
        if (failure instanceof RedisException) {
            return "Redis failed: " + reason(failure) + ".";
        }
        return failure + ".";
    }

    /** Returns the message of the root cause, which is the most specific. */
    static String reason(Throwable failure) {
        Throwable innermost = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return "connection refused"; // the original message names system calls
            }
            innermost = cause;
        }
        return innermost.getMessage() == null ? innermost.toString() : innermost.getMessage();
    }
}
