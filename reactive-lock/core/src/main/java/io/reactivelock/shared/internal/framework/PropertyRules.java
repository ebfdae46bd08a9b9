package io.reactivelock.shared.internal.framework;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The mistakes in properties that fail startup in Spring and Quarkus. Each throws {@link IllegalArgumentException}. */
public final class PropertyRules {
    private static final String PREFIX = "reactive-lock.";

    /** The properties that only one lock store reads, by that store. */
    private static final Map<String, List<String>> OF_STORE = Map.of(
            "redis",
                    List.of(
                            "key-prefix",
                            "redis.url",
                            "redis.claim-time",
                            "redis.legacy-key-prefix",
                            "replicas.count",
                            "replicas.timeout"),
            "postgresql", List.of("postgresql.claim-time", "postgresql.reply-timeout", "postgresql.initialize-schema"),
            "mysql", List.of("mysql.claim-time", "mysql.reply-timeout", "mysql.polling", "mysql.initialize-schema"),
            "jdbc",
                    List.of(
                            "jdbc.claim-time",
                            "jdbc.reply-timeout",
                            "jdbc.polling",
                            "jdbc.sessions",
                            "jdbc.initialize-schema"),
            "kubernetes",
                    List.of(
                            "kubernetes.url",
                            "kubernetes.namespace",
                            "kubernetes.token-file",
                            "kubernetes.ca-file",
                            "kubernetes.trust-record-age"));

    private PropertyRules() {}

    /** Returns an invalid value for a message. It omits what follows a URL's scheme, which can include a password. */
    public static String withoutPassword(String value) {
        return value.replaceFirst("(?s):.*", ":...");
    }

    /** Rejects a duration whose unit looks like months. */
    public static void rejectMonths(String setting, String duration) {
        if (duration.matches("\\+?\\d+M")) {
            throw new IllegalArgumentException(
                    setting + "=" + duration + " means minutes, not months. Write m for minutes, or d for days");
        }
    }

    /**
     * Rejects the properties of other stores. An ignored key prefix, for example, lets two services share their locks.
     *
     * @param store the store in use, as its properties name it
     * @param hasValue tests the full name of a property
     */
    public static void rejectOtherStores(String store, Predicate<String> hasValue) {
        List<String> ignored = OF_STORE.entrySet().stream()
                .filter(entry -> !entry.getKey().equals(store))
                .flatMap(entry -> entry.getValue().stream().map(PREFIX::concat))
                .filter(hasValue)
                .sorted()
                .toList();
        if (!ignored.isEmpty()) {
            throw new IllegalArgumentException(
                    "The lock store is " + store + ", which ignores " + String.join(" and ", ignored)
                            + ". Remove what it ignores, or choose the store that you have configured");
        }
    }

    /**
     * Rejects an unknown property. The message omits its value, which may be a password.
     *
     * @param mayBeForeign whether other software may have set it, as Kubernetes sets {@code REACTIVE_LOCK_PORT} for a
     *     service of that name; it then passes unless it resembles a known property
     */
    public static void rejectUnknown(String name, boolean mayBeForeign, Collection<String> known) {
        String given = plain(name);
        List<String> similar = known.stream()
                .filter(property -> resembles(given, property))
                .sorted()
                .toList();
        if (!mayBeForeign || !similar.isEmpty()) {
            throw new IllegalArgumentException("Reactive Lock does not know the property " + name + ". "
                    + (similar.isEmpty()
                            ? "Correct or remove it; docs/options.md lists all properties"
                            : "Did you mean " + String.join(" or ", similar) + "?"));
        }
    }

    /** Finds a name that has a typo, other separators, or lacks its group. */
    private static boolean resembles(String given, String property) {
        String whole = plain(property);
        return given.equals(plain(property.replaceFirst("\\.[^.]+\\.", "."))) || editDistance(given, whole) <= 2;
    }

    private static String plain(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[-._]", "").replaceFirst("^(spring|quarkus)?reactivelock", "");
    }

    private static int editDistance(String one, String other) {
        int[] row = IntStream.rangeClosed(0, other.length()).toArray();
        for (int i = 1; i <= one.length(); i++) {
            int[] previous = row.clone();
            row[0] = i;
            for (int j = 1; j < row.length; j++) {
                int replaced = previous[j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(previous[j], row[j - 1]) + 1);
            }
        }
        return row[other.length()];
    }
}
