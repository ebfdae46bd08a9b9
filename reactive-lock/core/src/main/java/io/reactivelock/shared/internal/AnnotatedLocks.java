package io.reactivelock.shared.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;

/** The rules that the {@code @Locked} annotations of Spring and Quarkus share. */
public final class AnnotatedLocks {
    private AnnotatedLocks() {}

    /**
     * Returns the text before a template's first placeholder, such as {@code item}. A fixed name is its own group.
     *
     * @param opening the characters that start a placeholder
     */
    public static String groupOf(String template, String opening) {
        int placeholder = template.indexOf(opening);
        String fixed =
                placeholder < 0 ? template : template.substring(0, placeholder).replaceFirst("[:./_-]+$", "");
        String group = fixed.isEmpty() ? template : fixed;
        return group.substring(0, Math.min(group.length(), LockRequest.MAX_GROUP));
    }

    /**
     * Reduces the wait time of a call's second or later lock, so that the wait times do not add up.
     *
     * @throws LockTimeoutException if no time is left
     */
    public static LockRequest afterWaiting(LockRequest request, long waitedNanos) {
        Duration left = request.waitTime().minusNanos(waitedNanos);
        if (left.isNegative() || left.isZero()) {
            throw new LockTimeoutException(request.name(), request.waitTime(), null);
        }
        return request.waitTime(left);
    }
}
