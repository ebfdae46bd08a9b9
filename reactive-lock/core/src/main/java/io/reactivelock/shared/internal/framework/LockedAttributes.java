package io.reactivelock.shared.internal.framework;

import java.util.Set;
import java.util.stream.Stream;

/**
 * The attributes of a {@code @Locked} annotation that restrict each other, in Spring and in Quarkus.
 *
 * @param isSingleLock whether the method has one lock name, without {@code each}
 * @param hasMode whether the mode is {@code READ} or {@code WRITE}
 * @param failsIfBusy whether {@code onBusy} is {@code FAIL}
 * @param isRetried whether the method or its class has a retry annotation
 */
public record LockedAttributes(
        boolean isSingleLock,
        boolean oncePerPeriod,
        boolean hasPeriod,
        boolean catchUp,
        int attempts,
        boolean hasPermits,
        boolean hasMode,
        boolean failsIfBusy,
        boolean isRetried) {
    private static final int MAX_ATTEMPTS = 20;
    private static final Set<String> RETRY_ANNOTATIONS = Set.of("Retryable", "Retry");

    /** Recognizes the retry annotations of Spring, Resilience4j and MicroProfile by their names. */
    public static boolean hasRetry(Stream<? extends Class<?>> annotations) {
        return annotations.map(Class::getSimpleName).anyMatch(RETRY_ANNOTATIONS::contains);
    }

    /** Returns a job's number of attempts, or throws {@link IllegalArgumentException} if it is out of range. */
    public static int requireAttempts(int attempts) {
        reject(
                attempts < 1 || attempts > MAX_ATTEMPTS,
                "attempts must be from 1 to " + MAX_ATTEMPTS + ", but was " + attempts);
        return attempts;
    }

    /** Throws {@link IllegalArgumentException}, with the fix in its message, if the attributes contradict each other. */
    public void validate() {
        requireAttempts(attempts);
        reject(
                hasPermits && hasMode,
                "permits cannot be combined with mode; remove mode to limit the holders, or remove permits for a"
                        + " read-write lock");
        reject(
                hasPeriod && oncePerPeriod,
                "period cannot be combined with oncePerPeriod; keep period if the caller names the period, or"
                        + " oncePerPeriod if @Scheduled does");
        reject(
                hasPeriod && catchUp,
                "period cannot be combined with catchUp, because only the caller knows the arguments; remove catchUp,"
                        + " and call the method again for the period that was missed");
        reject(catchUp && !oncePerPeriod, "catchUp needs oncePerPeriod = true");
        if (oncePerPeriod || hasPeriod) {
            validateJob(hasPeriod ? "period" : "oncePerPeriod");
        } else {
            reject(
                    attempts > 1,
                    "attempts repeats only a job; add oncePerPeriod = true or period, or use a retry annotation to"
                            + " repeat an ordinary call");
        }
    }

    private void validateJob(String attribute) {
        reject(
                !isSingleLock,
                attribute
                        + " needs a single lock; take the other locks in a method of another bean that the job calls");
        reject(
                hasPermits || hasMode,
                attribute + " needs a plain lock; move " + (hasMode ? "mode" : "permits")
                        + " to a method of another bean that the job calls, with another lock name");
        reject(
                failsIfBusy,
                attribute + " skips a call that finds the lock held, which contradicts onBusy = FAIL; remove onBusy");
        reject(
                hasPeriod && isRetried,
                "period would skip the further calls of a retry annotation, and so hide the failure; replace that"
                        + " annotation with attempts");
    }

    private static void reject(boolean isWrong, String rule) {
        if (isWrong) {
            throw new IllegalArgumentException(rule);
        }
    }
}
