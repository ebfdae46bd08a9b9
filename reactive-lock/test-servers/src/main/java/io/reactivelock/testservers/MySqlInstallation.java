package io.reactivelock.testservers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The programs of one MariaDB or MySQL, and a source of fresh data directories. Initializing one takes seconds, so all
 * JVMs of this machine share an archive of it, as with {@link PostgresTemplate}.
 *
 * @param version the output of {@code --version}
 */
record MySqlInstallation(MySqlFlavour flavour, Path executable, String version) {
    private static final Map<List<Object>, MySqlInstallation> KNOWN = new ConcurrentHashMap<>();

    static MySqlInstallation of(MySqlFlavour flavour) {
        String command = flavour.executable().command();
        return KNOWN.computeIfAbsent(List.of(flavour, command), key -> {
            try {
                Path executable = Path.of(command).toRealPath();
                return new MySqlInstallation(
                        flavour, executable, run(List.of(executable.toString(), "--no-defaults", "--version")));
            } catch (IOException e) {
                throw new UncheckedIOException("could not run " + command, e);
            }
        });
    }

    /** Returns a reason if the executable is of the other flavour. MariaDB also installs itself as {@code mysqld}. */
    Optional<String> mismatch() {
        return version.contains("-MariaDB") == (flavour == MySqlFlavour.MARIADB)
                ? Optional.empty()
                : Optional.of("the executable must be of " + flavour.id() + ", but was " + version.strip());
    }

    /** Returns the directory that contains {@code bin}, {@code lib} and {@code share}. */
    Path base() {
        return executable.resolveSibling("..").normalize();
    }

    /** Returns the start of a command line that runs the server on a data directory. */
    List<String> command(Path data) {
        return command(executable, data);
    }

    private List<String> command(Path program, Path data) {
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--no-defaults",
                "--basedir=" + base(),
                "--datadir=" + data,
                // a starting MariaDB deletes the temporary tables that it finds there, also those of other servers
                "--tmpdir=" + data.resolveSibling("."),
                "--innodb-buffer-pool-size=32M",
                "--innodb-log-buffer-size=2M",
                "--innodb-flush-log-at-trx-commit=2",
                // the kernel limits asynchronous I/O for the whole machine
                "--innodb-use-native-aio=0",
                flavour == MySqlFlavour.MARIADB ? "--innodb-log-file-size=16M" : "--innodb-redo-log-capacity=32M"));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--user=root");
        }
        return command;
    }

    /** Fills a new data directory. Its only user is {@code root}, without a password. */
    synchronized void initialize(Path data) throws IOException {
        Path archive = Path.of(
                System.getProperty("java.io.tmpdir"),
                "embedded-" + flavour.id() + "-" + System.getProperty("user.name"),
                UUID.nameUUIDFromBytes(version.getBytes(UTF_8)) + ".zip");
        if (Files.exists(archive)) {
            try (FileSystem files = FileSystems.newFileSystem(archive)) {
                PostgresFiles.copy(files.getPath("/"), data);
            }
            return;
        }
        run(initialization(data));
        // without this file, each MySQL makes up its own server_uuid
        Files.deleteIfExists(data.resolve("auto.cnf"));
        Path part = Files.createDirectories(archive.resolve("..").normalize()).resolve(UUID.randomUUID() + ".zip");
        try (FileSystem files = FileSystems.newFileSystem(
                URI.create("jar:" + part.toUri()), Map.of("create", "true", "compressionMethod", "STORED"))) {
            PostgresFiles.copy(data, files.getPath("/"));
        }
        Files.move(part, archive, StandardCopyOption.ATOMIC_MOVE);
    }

    private List<String> initialization(Path data) throws IOException {
        if (flavour == MySqlFlavour.MYSQL) {
            List<String> command = command(data);
            command.add("--initialize-insecure");
            return command;
        }
        Path script = Stream.of("bin", "scripts")
                .map(folder -> base().resolve(folder).resolve("mariadb-install-db"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IOException("mariadb-install-db is not in bin or scripts of " + base()));
        List<String> command = command(script, data);
        // --force: do not look up this machine's name
        command.addAll(List.of("--auth-root-authentication-method=normal", "--skip-test-db", "--force"));
        return command;
    }

    private static String run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(command + " failed: " + output);
        }
        return output;
    }
}
