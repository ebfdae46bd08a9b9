package io.reactivelock.releases;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Unpacks and builds one commit of this repository, once for each cache. */
record Baseline(Path cache, String commit, String modules) {
    static final Path CHECKOUT = findCheckout();

    /** Surefire sets the property. */
    static final Path LOCAL_REPOSITORY =
            Path.of(System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository"));

    private static final Pattern JAR = Pattern.compile("(.+)-[\\d.]+(?:-SNAPSHOT)?\\.jar");
    private static final String LIBRARIES = "libraries.txt";

    Path sources() {
        Path sources = cache.resolve(commit);
        once("unpacked", () -> unpack(sources));
        return sources;
    }

    Map<String, Path> jars() {
        Path sources = sources();
        once("built", () -> build(sources));
        try (Stream<Path> files = Files.walk(sources, 6)) {
            Map<String, Path> jars = new TreeMap<>();
            files.forEach(file -> {
                Matcher name = JAR.matcher(file.getFileName().toString());
                if (name.matches()) {
                    jars.put(name.group(1), file);
                }
            });
            if (jars.isEmpty()) {
                throw damaged("its jars");
            }
            return jars;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Stream<Path> classPath(String artifact) {
        Path jar = jars().get(artifact);
        if (jar == null) {
            throw new IllegalArgumentException(commit + " has no artifact " + artifact + ", only " + jars().keySet());
        }
        try {
            List<Path> libraries = JavaProgram.split(
                    Files.readString(folderWith(LIBRARIES, jar).resolve(LIBRARIES)));
            for (Path library : libraries) {
                if (!Files.exists(library)) {
                    throw damaged(library.toString());
                }
            }
            return Stream.concat(Stream.of(jar), libraries.stream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private IllegalStateException damaged(String missing) {
        return new IllegalStateException(
                "The baseline " + commit + " lacks " + missing + ". Delete " + cache + " to build it again.");
    }

    private void unpack(Path sources) {
        try {
            git("read-tree", commit);
        } catch (IllegalStateException | UncheckedIOException e) {
            throw new IllegalStateException(
                    "The baseline " + commit + " is missing. The compatibility tests need git and a clone with"
                            + " its history: run 'git fetch --unshallow'.",
                    e);
        }
        git("checkout-index", "--all", "--force", "--prefix=" + sources + "/");
    }

    /** Uses an index of its own, so the developer's staged changes stay. */
    private void git(String... arguments) {
        ProcessBuilder git = new ProcessBuilder("git").directory(CHECKOUT.toFile());
        git.command().addAll(List.of(arguments));
        git.environment().put("GIT_INDEX_FILE", cache.resolve(commit + ".index").toString());
        ChildProcess.run(git);
    }

    /** Installs nothing: a released commit has the same version as the checkout. */
    private void build(Path sources) {
        ProcessBuilder maven = new ProcessBuilder(
                CHECKOUT.resolve(File.separatorChar == '/' ? "mvnw" : "mvnw.cmd")
                        .toString(),
                "--batch-mode",
                "--quiet",
                "--threads=1",
                "--also-make",
                modules,
                "-Dquick",
                "-Dpublished",
                "-Dmaven.repo.local=" + LOCAL_REPOSITORY,
                "-Dmaven.test.skip",
                "-Dmaven.source.skip",
                "-Dspotless.check.skip",
                "-Denforcer.skip",
                "-DincludeScope=runtime",
                "-Dmdep.outputFile=" + LIBRARIES,
                "package",
                "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath");
        maven.environment().merge("MAVEN_OPTS", "-XX:TieredStopAtLevel=1", (given, ours) -> given + " " + ours);
        ChildProcess.run(maven.directory(sources.toFile()));
    }

    /** Test JVMs of several modules ask at the same time. A step that was interrupted leaves no mark and runs again. */
    private void once(String step, Runnable work) {
        Path mark = cache.resolve(commit + "." + step);
        synchronized (Baseline.class) {
            try (FileChannel lock = FileChannel.open(
                    Files.createDirectories(cache).resolve(commit + "." + step + ".lock"), CREATE, WRITE)) {
                lock.lock();
                if (!Files.exists(mark)) {
                    work.run();
                    Files.createFile(mark);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static Path findCheckout() {
        return folderWith("mvnw", Path.of("").toAbsolutePath());
    }

    private static Path folderWith(String file, Path start) {
        for (Path folder = start; folder != null; folder = folder.getParent()) {
            if (Files.exists(folder.resolve(file))) {
                return folder;
            }
        }
        throw new IllegalStateException("No folder above " + start + " has " + file);
    }
}
