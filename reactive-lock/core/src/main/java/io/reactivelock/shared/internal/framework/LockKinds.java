package io.reactivelock.shared.internal.framework;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds annotations that must not share a name: a plain {@code @Locked} and one with permits or a mode, and two with a
 * {@code period}. It compares the text around the names' expressions, and skips a name without a letter or digit of its
 * own, which could be any name. The store refuses the mixed calls that this misses. Thread-safe. (I9)
 */
public final class LockKinds {
    private record Use(String method, boolean isPlain) {}

    private final Map<List<String>, Use> firstUses = new ConcurrentHashMap<>();
    private final Map<List<String>, String> jobs = new ConcurrentHashMap<>();

    /**
     * Records an annotation.
     *
     * @param literals the parts of the name, without the text of its expressions
     * @throws IllegalArgumentException if an earlier annotation has the name, and conflicts with this one
     */
    public void add(List<String> literals, boolean isPlain, boolean hasPeriod, String method) {
        if (String.join("", literals).codePoints().noneMatch(Character::isLetterOrDigit)) {
            return;
        }
        String job = hasPeriod ? jobs.computeIfAbsent(literals, _ -> method) : method;
        if (!job.equals(method)) {
            throw new IllegalArgumentException(
                    "period needs a separate lock name for each job, but " + job + " uses the same name");
        }
        Use first = firstUses.computeIfAbsent(literals, _ -> new Use(method, isPlain));
        if (first.isPlain != isPlain) {
            throw new IllegalArgumentException("the plain lock of " + (isPlain ? method : first.method)
                    + " would not exclude " + (isPlain ? first.method : method)
                    + ", which has permits or a mode for the"
                    + " same name; add mode = WRITE to the plain lock, or rename one of them");
        }
    }
}
