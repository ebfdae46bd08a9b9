package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.RedisServer;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/** The real launcher over the classes under test, laid out as in the zip. The zip itself is built after the tests. */
final class Installation implements AutoCloseable {
    final Path home;
    final Path launcher;

    private final List<Process> started = new CopyOnWriteArrayList<>();

    /** A process, with its output and messages in files. */
    record Started(Process process, Path outFile, Path errFile) {
        int code() {
            return process.onExit()
                    .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                    .join()
                    .exitValue();
        }

        void signal(String name) throws IOException {
            Process kill = new ProcessBuilder("sh", "-c", "kill -s " + name + " " + process.pid()).start();
            assertThat(kill.onExit().join().exitValue()).isZero();
        }

        String out() {
            return read(outFile);
        }

        String err() {
            return read(errFile);
        }

        private static String read(Path file) {
            try {
                return Files.readString(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    Installation(Path home) throws IOException {
        this.home = home;
        launcher = Files.createDirectories(home.resolve("rlock/bin")).resolve("rlock");
        Files.copy(Path.of("src/main/dist/bin/rlock"), launcher, StandardCopyOption.COPY_ATTRIBUTES);
        Path lib = Files.createDirectories(home.resolve("rlock/lib"));
        List<String> jars = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (Files.isRegularFile(Path.of(entry))) {
                String jar = "library-" + jars.size() + ".jar";
                Files.copy(Path.of(entry), lib.resolve(jar));
                jars.add(jar);
            } else if (Files.isDirectory(Path.of(entry, "io"))) {
                // The JVM archives no class from a folder.
                String jar = "reactive-lock-" + jars.size() + ".jar";
                String[] words = {"c0f", lib.resolve(jar).toString(), "-C", entry, "io"};
                assertThat(ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, words))
                        .isZero();
                jars.add(jar);
            }
        }
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.MAIN_CLASS, Main.class.getName());
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, String.join(" ", jars));
        manifest.getMainAttributes().putValue("Enable-Native-Access", "ALL-UNNAMED");
        new JarOutputStream(Files.newOutputStream(lib.resolve("rlock.jar")), manifest).close();
    }

    Started rlock(List<String> words) throws IOException {
        return start(
                Map.of(),
                Stream.concat(Stream.of(launcher.toString()), words.stream()).toList());
    }

    /** Starts a command as cron does: with few variables, no locale and no terminal. No class archive is built. */
    Started start(Map<String, String> variables, List<String> command) throws IOException {
        // A build in the background ignores INT, and its children would inherit that.
        List<String> words = new ArrayList<>(List.of("setsid", "env", "--default-signal"));
        words.addAll(command);
        Path out = Files.createTempFile(home, "out", ".txt");
        Path err = Files.createTempFile(home, "err", ".txt");
        ProcessBuilder builder =
                new ProcessBuilder(words).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "PATH",
                        "/usr/bin:/bin",
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "RLOCK_CACHE",
                        "off",
                        "RLOCK_STORE",
                        RedisServer.shared().uri()));
        builder.environment().putAll(variables);
        Process process = builder.start();
        started.add(process);
        return new Started(process, out, err);
    }

    @Override
    public void close() {
        started.forEach(Process::destroyForcibly);
    }
}
