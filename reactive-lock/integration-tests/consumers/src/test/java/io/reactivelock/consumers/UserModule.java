package io.reactivelock.consumers;

import java.io.File;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The module of a user's program. It requires only the modules from which the program imports. */
final class UserModule {
    static final String NAME = "shop";

    private static final Pattern IMPORT = Pattern.compile("(?m)^import ([a-z0-9.]+)\\.[A-Z]");

    private final List<Path> libraries;
    private final Set<String> required;

    UserModule(List<Path> libraries, String program) {
        this.libraries = libraries;
        ModuleFinder modules = ModuleFinder.of(modulePath().toArray(Path[]::new));
        Set<String> imported =
                IMPORT.matcher(program).results().map(found -> found.group(1)).collect(Collectors.toSet());
        this.required = descriptors(ModuleFinder.compose(ModuleFinder.ofSystem(), modules))
                .filter(module -> module.packages().stream().anyMatch(imported::contains))
                .map(ModuleDescriptor::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the text of {@code module-info.java}. */
    String descriptor() {
        return required.stream()
                .map(module -> "    requires " + module + ";\n")
                .collect(Collectors.joining("", "module " + NAME + " {\n", "}\n"));
    }

    /** Returns the options of {@code javac} and {@code java} for the libraries and the module's own classes. */
    List<String> paths(Path classes) {
        return List.of(
                "--module-path",
                join(Stream.concat(Stream.of(classes), modulePath())),
                "--class-path",
                join(libraries.stream().filter(UserModule::isZooKeeper)));
    }

    private Stream<Path> modulePath() {
        return libraries.stream().filter(jar -> !isZooKeeper(jar));
    }

    /** ZooKeeper's two jars share packages, so the JVM accepts them only on the class path. */
    private static boolean isZooKeeper(Path jar) {
        return jar.getFileName().toString().startsWith("zookeeper-");
    }

    private static Stream<ModuleDescriptor> descriptors(ModuleFinder finder) {
        return finder.findAll().stream().map(ModuleReference::descriptor);
    }

    private static String join(Stream<Path> paths) {
        return paths.map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }
}
