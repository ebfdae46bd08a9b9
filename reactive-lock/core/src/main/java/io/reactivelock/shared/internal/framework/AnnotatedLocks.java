package io.reactivelock.shared.internal.framework;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.Shares;
import io.reactivelock.shared.internal.TypedInput;
import java.time.Duration;
import java.util.Objects;

/** The rules that the {@code @Locked} annotations of Spring and Quarkus share. */
public final class AnnotatedLocks {
    /** The most locks of one call. Each lock adds a level of nesting, so more could overflow the stack. */
    public static final int MAX_LOCKS = 100;

    /** The property that keeps locked code from reading Hibernate's caches. It is true by default. */
    public static final String BYPASS_CACHE = "reactive-lock.hibernate.bypass-cache";

    /** The mistake of a name that has a collection, without {@code each}. */
    public static final String JOINED_COLLECTION = "the lock name joins a collection into one lock, so calls that share"
            + " only some elements do not exclude each other; add each = true to lock each element";

    /** The mistake of a cron job whose lock only keeps its runs from overlapping. */
    public static final String JOB_ON_EACH_INSTANCE = "this job would run once on each instance; add oncePerPeriod ="
            + " true. If it should run on each instance, schedule a caller that has no @Locked in another bean";

    private AnnotatedLocks() {}

    /**
     * Throws {@link IllegalArgumentException} if the client's store does not support the settings of a request. It
     * sends nothing, because it does not subscribe.
     */
    public static void requireSupported(LockClient locks, LockRequest request) {
        try {
            Objects.requireNonNull(locks.tryAcquire(request));
        } catch (IllegalStateException e) {
            if (request.permits().isEmpty()) {
                throw e;
            }
            throw new IllegalArgumentException(
                    "permits and mode need a lock store with permits; choose one from docs/stores/README.md", e);
        }
    }

    /**
     * Applies the attributes {@code mode} and {@code permits}, or throws {@link IllegalArgumentException}.
     *
     * @param mode a constant of the annotation's own enum
     * @param limit the number of holders, or empty if the annotation has none
     */
    public static LockRequest withMode(LockRequest request, Enum<?> mode, String limit) {
        return switch (mode.name()) {
            case "READ" -> request.permits(1, Shares.TOTAL);
            case "WRITE" -> request.permits(1);
            default -> limit.isEmpty() ? request : withPermits(request, limit);
        };
    }

    /** Applies the value of the attribute {@code permits}, or throws {@link IllegalArgumentException}. */
    public static LockRequest withPermits(LockRequest request, String limit) {
        try {
            return request.permits(Integer.parseInt(TypedInput.strip(limit)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "permits must be a whole number, or an expression for one, but was '" + limit + "'", e);
        }
    }

    /** Rejects a call whose collection needs more than {@link #MAX_LOCKS} locks. */
    public static void requireFewLocks(int count, Object template) {
        if (count > MAX_LOCKS) {
            throw new InvalidKeyException("with " + template + ", the call needs more than " + MAX_LOCKS
                    + " locks; split the collection over several calls, or take one lock for the whole group");
        }
    }

    /** Rejects a call whose collection is empty, because it would run without a lock. */
    public static void requireAnyLock(int count, Object template) {
        if (count == 0) {
            throw new InvalidKeyException("the collection in " + template
                    + " is empty, so the call has no lock; pass an element, or skip the call");
        }
    }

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
