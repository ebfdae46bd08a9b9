package io.reactivelock.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.NonTransientDataAccessException;

/**
 * Thrown when a write bypasses the guard. Either a {@link Fenced} repository found no lease for its resource in the
 * Reactor Context, and sent nothing, or an enforced table rejected the write (SQLSTATE {@code FG005}), and the
 * transaction can only roll back.
 *
 * <p>A retry fails in the same way. Take the lock around the write, or check the token in the write's transaction.
 */
public class UnfencedWriteException extends NonTransientDataAccessException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message describes the write and the missing lease
     * @param cause the database error, or null if the write was not sent
     */
    public UnfencedWriteException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
