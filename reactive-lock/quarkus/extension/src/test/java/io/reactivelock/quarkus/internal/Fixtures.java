package io.reactivelock.quarkus.internal;

import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfigBuilder;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Creates what Quarkus would pass to the classes under test. */
final class Fixtures {
    private Fixtures() {}

    static Method method(Class<?> type, String name) {
        return Stream.of(type.getDeclaredMethods())
                .filter(each -> each.getName().equals(name))
                .findAny()
                .orElseThrow();
    }

    /** Takes lines such as {@code reactive-lock.store=jdbc}. */
    static Settings settings(String... properties) {
        Map<String, String> values = Stream.of(properties)
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        return new Settings(new SmallRyeConfigBuilder()
                .withSources(new PropertiesConfigSource(values, "test"))
                .build());
    }
}
