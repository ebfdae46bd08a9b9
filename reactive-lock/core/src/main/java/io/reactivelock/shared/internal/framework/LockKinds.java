package io.reactivelock.shared.internal.framework;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds a plain {@code @Locked} whose name another annotation uses for permits or a read-write lock. It compares the text
 * around the names' expressions. The store refuses the calls that this comparison misses. Thread-safe. (I9)
 */
public final class LockKinds {
    private record Use(String method, boolean isPlain) {}

    private final Map<List<String>, Use> firstUses = new ConcurrentHashMap<>();

    /**
     * Records an annotation. A name without a letter or digit of its own could be any name, and is not compared.
     *
     * @param literals the parts of the name, without the text of its expressions
     * @throws IllegalArgumentException if an earlier annotation uses the name for the other kind of lock
     */
    public void add(List<String> literals, boolean isPlain, String method) {
        if (String.join("", literals).codePoints().noneMatch(Character::isLetterOrDigit)) {
            return;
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
