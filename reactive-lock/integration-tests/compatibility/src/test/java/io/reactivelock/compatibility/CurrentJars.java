package io.reactivelock.compatibility;

import io.reactivelock.releases.JavaProgram;
import io.reactivelock.releases.Release;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The published jars of the checkout. */
final class CurrentJars {
    static final Map<String, Path> BY_ARTIFACT = JavaProgram.currentClassPath().stream()
            .filter(jar -> name(jar).matches("(reactive-lock|fencing-guard|vertx-adapter)-.*\\.jar"))
            .collect(Collectors.toUnmodifiableMap(jar -> name(jar).replaceFirst("-\\d.*", ""), jar -> jar));

    private CurrentJars() {}

    /** Returns today's class path with the jars of a release in the place of these. */
    static List<Path> replacedBy(Release release) {
        List<Path> classPath = new ArrayList<>(JavaProgram.currentClassPath());
        classPath.removeAll(BY_ARTIFACT.values());
        classPath.addAll(release.jars().values());
        return classPath;
    }

    private static String name(Path jar) {
        return jar.getFileName().toString();
    }
}
