package io.reactivelock.compatibility;

import io.reactivelock.releases.JavaProgram;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;

/** The published jars of the checkout. */
final class CurrentJars {
    static final Map<String, Path> BY_ARTIFACT = JavaProgram.currentClassPath().stream()
            .filter(jar -> name(jar).matches("(reactive-lock|fencing-guard|vertx-adapter)-.*\\.jar"))
            .collect(Collectors.toUnmodifiableMap(jar -> name(jar).replaceFirst("-\\d.*", ""), jar -> jar));

    private CurrentJars() {}

    private static String name(Path jar) {
        return jar.getFileName().toString();
    }
}
