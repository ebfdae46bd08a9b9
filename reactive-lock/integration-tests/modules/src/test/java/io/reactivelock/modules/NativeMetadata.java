package io.reactivelock.modules;

import static java.util.stream.Collectors.joining;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The text of a {@code reflect-config.json}. Each entry applies only to an image that has its class anyway. */
final class NativeMetadata {
    private record Entry(Set<String> fields, Set<String> methods) {}

    private final Map<String, Entry> entries = new TreeMap<>();

    void add(String type) {
        entries.putIfAbsent(type, new Entry(new TreeSet<>(), new TreeSet<>()));
    }

    void add(String type, ForeignMember member) {
        add(type);
        Entry entry = entries.get(type);
        String name = "{ \"name\": \"" + member.name() + "\"";
        member.parameters()
                .ifPresentOrElse(
                        types -> entry.methods().add(name + ", \"parameterTypes\": " + quoted(types) + " }"),
                        () -> entry.fields().add(name + " }"));
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    String json() {
        return entries.entrySet().stream()
                .map(each -> json(each.getKey(), each.getValue()))
                .collect(joining(",\n", "[\n", "\n]\n"));
    }

    private static String json(String type, Entry entry) {
        return Stream.of(
                        "\"condition\": { \"typeReachable\": \"" + type + "\" }",
                        "\"name\": \"" + type + "\"",
                        list("fields", entry.fields()),
                        list("methods", entry.methods()))
                .filter(part -> !part.isEmpty())
                .collect(joining(",\n    ", "  {\n    ", "\n  }"));
    }

    private static String list(String key, Set<String> members) {
        return members.isEmpty() ? "" : "\"" + key + "\": [\n      " + String.join(",\n      ", members) + "\n    ]";
    }

    private static String quoted(List<String> types) {
        return types.stream().map(type -> "\"" + type + "\"").collect(joining(", ", "[", "]"));
    }
}
