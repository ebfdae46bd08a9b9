package io.reactivelock.upgrades;

import io.reactivelock.releases.JavaProgram;
import io.reactivelock.releases.Release;
import io.reactivelock.upgrades.application.Application;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An application, compiled against one version of the library. */
record ApplicationBuild(Class<? extends Application> type, JavaProgram program, List<Path> classPath) {
    private static final String PACKAGE = Application.class.getPackageName();

    static ApplicationBuild ofToday(Class<? extends Application> type, Path folder) throws IOException {
        return compile(type, sources("Main"), JavaProgram.currentClassPath(), folder);
    }

    static ApplicationBuild of(Release release, Class<? extends Application> type, String[] artifacts, Path folder)
            throws IOException {
        List<Path> sources = new ArrayList<>(sources("Scenario", "Counting"));
        if (release == Release.F91FA14) {
            sources.add(Path.of("src/test/programs/f91fa14/Main.java"));
            return compile(type, sources, release.classPath("reactive-lock-redis", "fencing-guard"), folder);
        }
        sources.addAll(sources("Main", "Application", "GuardedApplication", type.getSimpleName()));
        List<Path> classPath = new ArrayList<>(release.classPath(artifacts));
        classPath.addAll(release.classPath("fencing-guard-core"));
        // The DynamoDB modules leave the choice of an HTTP client to the application.
        JavaProgram.currentClassPath().stream()
                .filter(jar -> jar.getFileName().toString().matches("(aws-crt|crt-core)-.*"))
                .forEach(classPath::add);
        return compile(type, sources, classPath, folder);
    }

    private static List<Path> sources(String... classes) {
        return Stream.of(classes)
                .map(name -> Path.of("src/test/java", PACKAGE.replace('.', '/'), name + ".java"))
                .toList();
    }

    private static ApplicationBuild compile(
            Class<? extends Application> type, List<Path> sources, List<Path> classPath, Path folder)
            throws IOException {
        Path classes = Files.createTempDirectory(folder, "classes");
        return new ApplicationBuild(type, JavaProgram.compile(sources, classPath, classes), classPath);
    }

    ProcessBuilder command(String task, List<String> address) {
        ProcessBuilder java = program.command(classPath, PACKAGE + ".Main", task, type.getName());
        java.command().addAll(address);
        return java;
    }
}
