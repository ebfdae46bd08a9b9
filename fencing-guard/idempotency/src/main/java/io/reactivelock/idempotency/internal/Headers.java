package io.reactivelock.idempotency.internal;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The choice of the headers that a replay repeats. (R6) */
final class Headers {
    static final String REPLAYED = "Idempotent-Replayed";

    /** These belong to one session, moment or connection. The server derives the length from the body. */
    private static final Set<String> NEVER_STORED = Set.of(
            "set-cookie",
            "set-cookie2",
            "authentication-info",
            "date",
            "content-length",
            "connection",
            "keep-alive",
            "proxy-authenticate",
            "proxy-authentication-info",
            "proxy-connection",
            "te",
            "trailer",
            "transfer-encoding",
            "upgrade",
            "idempotent-replayed",
            "idempotent-canonical",
            "idempotent-removed");

    private Headers() {}

    /** Copies the entries too, because a framework's entries can be views of its mutable headers. */
    static List<Map.Entry<String, String>> copy(List<? extends Map.Entry<String, String>> headers) {
        return headers.stream()
                .map(header -> Map.entry(header.getKey(), header.getValue()))
                .toList();
    }

    /** Returns the headers that the handler has set or changed. Earlier filters set theirs again for a replay. */
    static List<Map.Entry<String, String>> toStore(
            List<Map.Entry<String, String>> earlier, List<Map.Entry<String, String>> all) {
        Map<String, List<String>> before = byName(earlier);
        Map<String, List<String>> after = byName(all);
        Set<String> hopByHop = after.getOrDefault("connection", List.of()).stream()
                .flatMap(value -> Arrays.stream(value.split(",", -1)))
                .map(name -> name.strip().toLowerCase(Locale.ROOT))
                .collect(Collectors.toSet());
        after.entrySet().removeIf(header -> header.getValue().equals(before.get(header.getKey())));
        after.keySet().removeAll(NEVER_STORED);
        after.keySet().removeAll(hopByHop);
        return all.stream().filter(header -> after.containsKey(name(header))).toList();
    }

    /** Returns the names that the handler has removed, in lower case and sorted. */
    static Set<String> removed(List<Map.Entry<String, String>> earlier, List<Map.Entry<String, String>> all) {
        Set<String> names = new TreeSet<>(byName(earlier).keySet());
        names.removeAll(byName(all).keySet());
        return names;
    }

    /** Drops the handler's cookies, which can name a session or a cart that was rolled back. */
    static List<Map.Entry<String, String>> withoutCookies(
            List<Map.Entry<String, String>> earlier, List<Map.Entry<String, String>> all) {
        return all.stream()
                .filter(header -> !name(header).startsWith("set-cookie") || earlier.contains(header))
                .toList();
    }

    static boolean has(List<Map.Entry<String, String>> headers, String name) {
        return headers.stream().anyMatch(header -> header.getKey().equalsIgnoreCase(name));
    }

    private static Map<String, List<String>> byName(List<Map.Entry<String, String>> headers) {
        return headers.stream()
                .collect(Collectors.groupingBy(
                        Headers::name, HashMap::new, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
    }

    private static String name(Map.Entry<String, String> header) {
        return header.getKey().toLowerCase(Locale.ROOT);
    }
}
