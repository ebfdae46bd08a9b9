package io.reactivelock.releases;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Classes that were compiled against one version of the library, and run on the same or another. */
public final class JavaProgram {
    private final Path classes;

    private JavaProgram(Path classes) {
        this.classes = classes;
    }

    /** Returns the class path of this JVM, which has the checkout's version of the library. */
    public static List<Path> currentClassPath() {
        return split(System.getProperty("java.class.path"));
    }

    /**
     * Compiles source files into the folder {@code classes}.
     *
     * @throws IllegalStateException with the errors of the compiler
     */
    public static JavaProgram compile(List<Path> sources, List<Path> classPath, Path classes) {
        javac(sources, List.of("-cp", join(classPath)), classes);
        return new JavaProgram(classes);
    }

    /**
     * Compiles source files with the options that name their libraries.
     *
     * @throws IllegalStateException with the errors of the compiler
     */
    public static void javac(List<Path> sources, List<String> paths, Path classes) {
        List<String> arguments = new ArrayList<>(List.of("--release", "25", "-encoding", "UTF-8", "-proc:none"));
        arguments.addAll(List.of("-parameters", "-d", classes.toString()));
        arguments.addAll(paths);
        sources.forEach(source -> arguments.add(source.toString()));
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        if (ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new)) != 0) {
            throw new IllegalStateException(errors.toString(Charset.defaultCharset()));
        }
    }

    /** Returns the command for a JVM of its own. Start it, or give it to {@link ChildProcess#run}. */
    public ProcessBuilder command(List<Path> classPath, String mainClass, String... arguments) {
        ProcessBuilder java = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-cp",
                classes + File.pathSeparator + join(classPath),
                mainClass);
        java.command().addAll(List.of(arguments));
        return java;
    }

    /** Returns the entries of a class path. */
    public static List<Path> split(String classPath) {
        return Stream.of(classPath.strip().split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of)
                .toList();
    }

    private static String join(List<Path> classPath) {
        return classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }
}
