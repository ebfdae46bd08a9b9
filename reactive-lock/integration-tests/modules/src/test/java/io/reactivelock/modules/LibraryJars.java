package io.reactivelock.modules;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/** One version of each of several libraries. Their classes are read but not loaded, so they need no dependencies. */
final class LibraryJars {
    private final String name;
    private final TreeMap<String, URI> files = new TreeMap<>();
    private final Map<String, Optional<JavaClass>> read = new HashMap<>();

    /** Reads the jars that the execution of this name in the pom has fetched. */
    LibraryJars(String name) throws IOException {
        this.name = name;
        Path folder = Path.of(System.getProperty("libraries"), name);
        assertThat(folder).as("the jars that -Dnightly fetches").isDirectory();
        try (Stream<Path> jars = Files.list(folder)) {
            for (Path jar : jars.toList()) {
                index(jar);
            }
        }
    }

    private void index(Path jar) throws IOException {
        try (JarFile file = new JarFile(jar.toFile())) {
            file.stream()
                    .map(JarEntry::getName)
                    .filter(entry -> entry.endsWith(".class") && !entry.startsWith("META-INF/"))
                    .forEach(entry -> files.put(
                            entry.replaceFirst("\\.class$", "").replace('/', '.'),
                            URI.create("jar:" + jar.toUri() + "!/" + entry)));
        }
    }

    String name() {
        return name;
    }

    boolean hasPackage(String prefix) {
        String next = files.ceilingKey(prefix);
        return next != null && next.startsWith(prefix);
    }

    /** Returns the classes that match a name of a {@link ForeignType}. */
    List<String> named(String pattern) {
        return files.keySet().stream()
                .filter(type -> ForeignType.isNamed(type, pattern))
                .toList();
    }

    /** Returns the members of this name that a class declares or inherits, the nearest first. */
    Stream<JavaMember> members(String type, String member) {
        return (files.containsKey(type) ? hierarchy(type) : Stream.<JavaClass>empty())
                .flatMap(owner -> owner.getMembers().stream())
                .filter(each -> each.getName().equals(member));
    }

    /** Returns the names of the parameters' types, or nothing for a field. */
    static Optional<List<String>> parameters(JavaMember member) {
        return member instanceof JavaCodeUnit code ? Optional.of(names(code.getRawParameterTypes())) : Optional.empty();
    }

    static List<String> names(List<JavaClass> types) {
        return types.stream().map(JavaClass::getName).toList();
    }

    private Stream<JavaClass> hierarchy(String type) {
        return read.computeIfAbsent(type, this::load).stream().flatMap(found -> {
            Stream<String> superclass = found.isInterface()
                    ? Stream.of(Object.class.getName()) // a call through an interface also finds its methods
                    : found.getRawSuperclass().map(JavaClass::getName).stream();
            Stream<String> parents =
                    Stream.concat(superclass, found.getRawInterfaces().stream().map(JavaClass::getName));
            return Stream.concat(Stream.of(found), parents.flatMap(this::hierarchy));
        });
    }

    /** A supertype outside these jars counts only if it belongs to Java. */
    private Optional<JavaClass> load(String type) {
        URL ofJava = ClassLoader.getPlatformClassLoader().getResource(type.replace('.', '/') + ".class");
        Optional<Location> location = Optional.ofNullable(files.get(type))
                .map(Location::of)
                .or(() -> Optional.ofNullable(ofJava).map(Location::of));
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
        return location.map(
                file -> new ClassFileImporter().importLocations(List.of(file)).get(type));
    }
}
