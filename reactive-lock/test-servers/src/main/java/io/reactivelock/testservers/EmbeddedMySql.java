package io.reactivelock.testservers;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** A MariaDB or MySQL process on a loopback port, with small buffers and without waiting for the disk. */
record EmbeddedMySql(int port, ServerProcess process) {
    /**
     * @param scripts names and texts of programs that the server finds on its {@code PATH}; they accept
     *     {@code --version}
     */
    static EmbeddedMySql start(MySqlFlavour flavour, List<String> options, Map<String, String> scripts) {
        flavour.missingExecutable().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        MySqlInstallation installation = MySqlInstallation.of(flavour);
        return Ports.tryUntilFree(port -> {
            Path directory = Files.createTempDirectory("reactive-lock-" + flavour.id() + "-");
            installation.initialize(directory.resolve("data"));
            for (Map.Entry<String, String> script : scripts.entrySet()) {
                Path file = Files.writeString(directory.resolve(script.getKey()), script.getValue());
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
                UnpackedExecutable.awaitRunnable(file);
            }
            return launch(installation, directory, port, options);
        });
    }

    /** Starts a server on the folder {@code data} of the directory, and waits until it answers. */
    private static EmbeddedMySql launch(MySqlInstallation installation, Path directory, int port, List<String> options)
            throws IOException {
        List<String> command = installation.command(directory.resolve("data"));
        command.addAll(List.of(
                "--bind-address=127.0.0.1",
                "--port=" + port,
                // relative to the data directory, because the path of a socket has at most 103 characters on macOS
                "--socket=socket",
                "--performance-schema=OFF",
                "--sync-binlog=0",
                "--max-connections=400",
                // by default the server drops a client that needs ten seconds to log in, as on a busy machine
                "--connect-timeout=120",
                "--innodb-buffer-pool-load-at-startup=OFF",
                installation.flavour() == MySqlFlavour.MYSQL ? "--mysqlx=OFF" : "--character-set-server=utf8mb4"));
        command.addAll(options);
        Map<String, String> environment = Map.of("PATH", directory + File.pathSeparator + System.getenv("PATH"));
        EmbeddedMySql server = new EmbeddedMySql(port, new ServerProcess(port, directory, command, environment));
        server.awaitAnswer(directory);
        return server;
    }

    MySqlDatabase root() {
        return new MySqlDatabase("127.0.0.1", port, "mysql", "root", "");
    }

    /**
     * Compares the data directory, because another JVM's server may have taken the port first. Reads a table, because a
     * Galera node refuses that until it has joined its cluster.
     */
    private void awaitAnswer(Path directory) throws IOException {
        process.await(() -> {
            try {
                String data = root().run("SELECT @@datadir FROM (SELECT COUNT(*) FROM time_zone) t")
                        .get(0);
                if (!data.contains(String.valueOf(directory.getFileName()))) {
                    throw new IOException("another server has port " + port + ", with its data in " + data);
                }
            } catch (SQLException notYet) {
                throw new IOException(notYet);
            }
        });
    }
}
