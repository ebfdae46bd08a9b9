package io.reactivelock.consumers;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What one run of an application has responded and stored, and the types of its beans. */
record Observations(Properties values) {
    static Observations read(Path file) throws IOException {
        Properties values = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            values.load(reader);
        }
        return new Observations(values);
    }

    /** Returns the reasons why a comparison with this run would prove nothing. */
    List<String> defects() {
        if (values.containsKey("failure")) {
            return List.of("failure: " + get("failure"));
        }
        List<String> defects = new ArrayList<>();
        keys("response ").forEach(key -> compare(key, get("expected " + key), defects));
        if (keys("response ").findAny().isEmpty()) {
            defects.add("no response");
        }
        if (keys("table ").allMatch(key -> get(key).equals("[]"))) {
            defects.add("no stored row");
        }
        return List.copyOf(defects);
    }

    /**
     * Returns the differences from the run without the starter. Additional beans do not count, and Boot's configuration
     * classes count only through the beans that they define.
     */
    List<String> differencesFrom(Observations original) {
        if (values.containsKey("failure")) {
            return List.of("failure: " + get("failure"));
        }
        Set<String> keys = new TreeSet<>();
        original.keys("response ").forEach(keys::add);
        Stream.concat(original.keys("table "), keys("table ")).forEach(keys::add);
        original.keys("bean ")
                .filter(key -> !key.matches("bean org\\.springframework\\.boot\\..*Configuration"))
                .filter(key -> !BootProject.WRAPPED_BEANS.contains(key.substring("bean ".length())))
                .forEach(keys::add);
        List<String> differences = new ArrayList<>();
        keys.forEach(key -> compare(key, original.get(key), differences));
        return List.copyOf(differences);
    }

    int grants() {
        return Integer.parseInt(get("grants"));
    }

    private void compare(String key, String expected, List<String> differences) {
        if (!get(key).equals(expected)) {
            differences.add(key + ": " + get(key) + " instead of " + expected);
        }
    }

    private Stream<String> keys(String prefix) {
        return values.stringPropertyNames().stream()
                .filter(key -> key.startsWith(prefix))
                .sorted();
    }

    private String get(String key) {
        return values.getProperty(key, "nothing");
    }
}
