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

/** The published jars of this build, and their classes. Test jars are not published. */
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

    static JavaClasses classes() {
        return read(jar -> true);
    }

    static JavaClasses classesOf(String artifact) {
        return read(jar -> artifact(jar).equals(artifact));
    }

    private static JavaClasses read(Predicate<Path> jars) {
        // The rules need only the names of dependencies. Reading their classes would take a third of the time.
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
        return new ClassFileImporter()
                .importLocations(all().stream()
                        .filter(jars)
                        .map(jar -> Location.of(jar.toUri()))
                        .collect(Collectors.toSet()));
    }
}
