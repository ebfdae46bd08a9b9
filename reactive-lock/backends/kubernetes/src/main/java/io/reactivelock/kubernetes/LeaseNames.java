package io.reactivelock.kubernetes;

import io.reactivelock.shared.internal.Sha256;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/** The names of Leases, which Kubernetes limits to those of DNS. */
final class LeaseNames {
    private static final String LABEL = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
    private static final Pattern VALID = Pattern.compile(LABEL + "(\\." + LABEL + ")*");
    private static final Pattern HASHED = Pattern.compile(".*-[0-9a-f]{32}");
    private static final int LONGEST = 253;
    private static final int LONGEST_START = 30;

    private LeaseNames() {}

    /**
     * Keeps a valid name, so that other electors can share its Lease. Any other becomes a readable start and a hash. So
     * does a name that looks like such a result, because two locks would otherwise share a Lease.
     */
    static String of(String name) {
        if (name.length() <= LONGEST
                && VALID.matcher(name).matches()
                && !HASHED.matcher(name).matches()) {
            return name;
        }
        String start =
                name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceFirst("^-", "");
        return (start.isEmpty() ? "lock" : start.substring(0, Math.min(LONGEST_START, start.length()))) + "-"
                + hash(name);
    }

    static boolean isNamespace(String text) {
        return text.length() <= 63 && text.matches(LABEL);
    }

    /** Returns the first 32 hexadecimal digits of SHA-256. */
    static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(text), 0, 16);
    }
}
