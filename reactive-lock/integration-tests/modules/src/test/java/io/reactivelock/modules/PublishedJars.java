package io.reactivelock.modules;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The jars of this build that users get, and what is in them. Test jars are none of them. */
final class PublishedJars {
    private PublishedJars() {}

    static List<Path> all() {
        return Arrays.stream(System.getProperty("java.class.path").split(System.getProperty("path.separator")))
                .map(Path::of)
                .filter(it -> it.toString().endsWith(".jar"))
                .filter(PublishedJars::isOurs)
                .toList();
    }

    private static boolean isOurs(Path jar) {
        return Stream.of("reactive-lock-", "fencing-guard-", "vertx-adapter-").anyMatch(name(jar)::startsWith);
    }

    static String artifact(Path jar) {
        return name(jar).replaceFirst("-\\d.*", "");
    }

    private static String name(Path jar) {
        return Objects.requireNonNull(jar.getFileName()).toString();
    }

    /** Of all jars. */
    static JavaClasses classes() {
        return read(jar -> true);
    }

    /** Of one. */
    static JavaClasses classesOf(String artifact) {
        return read(jar -> artifact(jar).equals(artifact));
    }

    private static JavaClasses read(Predicate<Path> jars) {
        // the rules ask for names only: whatever ours depend on would be read from all jars, for a third of the time
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
        return new ClassFileImporter()
                .importLocations(all().stream()
                        .filter(jars)
                        .map(jar -> Location.of(jar.toUri()))
                        .collect(Collectors.toSet()));
    }
}
