package io.reactivelock.consumers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;

/**
 * A project for each published artifact, and for each pair that is used together. A project's name is its artifacts
 * joined by {@code +}. Its program, if it has one, is in {@code src/test/programs}.
 */
final class ArtifactProjects {
    /** The project of the README's program. */
    static final String README = "reactive-lock-redis+fencing-guard";

    private static final Path PROGRAMS = Path.of("src", "test", "programs");

    private static final List<String> NETWORKED = List.of(
            "reactive-lock-redis",
            "reactive-lock-postgresql",
            "reactive-lock-etcd",
            "reactive-lock-zookeeper",
            "reactive-lock-azure-blob",
            "reactive-lock-sqlserver",
            "reactive-lock-mongodb",
            "fencing-guard",
            "vertx-adapter-pg-guard");

    private static final Set<String> RESOLVED = new HashSet<>();

    private ArtifactProjects() {}

    static List<String> all() throws IOException {
        Set<String> all = new TreeSet<>(UserProjects.published());
        all.addAll(withProgram());
        all.addAll(pairs());
        return List.copyOf(all);
    }

    /** Lets one run of Maven find the dependencies of those projects that have none yet. */
    static synchronized List<String> resolved(List<String> projects) throws IOException, MavenInvocationException {
        List<String> missing =
                projects.stream().filter(project -> !RESOLVED.contains(project)).toList();
        if (!missing.isEmpty()) {
            for (String project : missing) {
                Path more = PROGRAMS.resolve(project).resolve("dependencies.xml");
                UserProjects.writePom(project, Files.exists(more) ? Files.readString(more) : "");
            }
            UserProjects.resolve("artifacts", missing);
            RESOLVED.addAll(missing);
        }
        return projects;
    }

    static List<String> withProgram() throws IOException {
        try (Stream<Path> folders = Files.list(PROGRAMS)) {
            return folders.map(it -> it.getFileName().toString()).sorted().toList();
        }
    }

    /** Returns the file of a project's program, relative to this module. */
    static Path file(String project) {
        return PROGRAMS.resolve(project).resolve("Main.java");
    }

    static String program(String project) throws IOException {
        return Files.readString(file(project));
    }

    /** Returns each pair of network libraries in both orders, because Maven prefers the version that it meets first. */
    private static List<String> pairs() {
        List<String> pairs = new ArrayList<>();
        for (String first : NETWORKED) {
            for (String second : NETWORKED) {
                if (!first.equals(second)) {
                    pairs.add(first + "+" + second);
                }
            }
        }
        return pairs;
    }
}
