package io.reactivelock.testservers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A store for tests that no artifact contains, and that may therefore be missing. Set the address of an existing server
 * in the system property {@link #property()}, or in the matching environment variable, such as
 * {@code REACTIVELOCK_DYNAMODB}.
 *
 * <p>Without an address, an emulator runs instead. Put it on the {@code PATH}, or set its path in
 * {@code <property>.executable}. A test that passes on the emulator can still fail on the real store. If neither is
 * available, {@link #missing()} returns the reason, and tests are skipped.
 *
 * <p>Does not need JUnit. Thread-safe.
 */
public final class OptionalServer {
    /** Azure Blob Storage, configured by a connection string. The emulator is Azurite, from npm. */
    public static final OptionalServer AZURITE = new OptionalServer(
            "azurite",
            "azurite-blob",
            "DefaultEndpointsProtocol=http;AccountName=devstoreaccount1;AccountKey="
                    // the well-known key of every Azurite
                    + "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
                    + ";BlobEndpoint=http://127.0.0.1:%d/devstoreaccount1;",
            "--silent",
            "--skipApiVersionCheck",
            "--inMemoryPersistence",
            "--blobPort");

    /** DynamoDB, configured by an endpoint. The emulator is dynalite, from npm. */
    public static final OptionalServer DYNAMODB = new OptionalServer(
            "dynamodb", "dynalite", "http://127.0.0.1:%d", "--host=127.0.0.1", "--createTableMs=0", "--port");

    /** SQL Server, configured by an R2DBC URL. It has no emulator. */
    public static final OptionalServer SQL_SERVER = new OptionalServer("sqlserver", null, "");

    /**
     * Both emulators run on Node.js, which closes a connection that is idle for five seconds. On a slow machine, that
     * close meets the client's next request. Neither emulator has a working option for it. Dynalite also exits if a
     * client disconnects in the middle of a request, so the script removes its error listener.
     */
    private static final String NODE_PATCHES = """
            const server = require('http').Server.prototype;
            const listen = server.listen;
            server.listen = function (...options) {
              this.keepAliveTimeout = 0;
              if (process.argv[1].includes('dynalite')) {
                this.on('request', request => request.removeAllListeners('error'));
              }
              return listen.apply(this, options);
            };
            """;

    private final String id;
    private final @Nullable Executable emulator;
    private final String address;
    private final List<String> flags;
    private @Nullable String shared;

    private OptionalServer(String id, @Nullable String emulator, String address, String... flags) {
        this.id = id;
        this.emulator = emulator == null ? null : new Executable(emulator, id);
        this.address = address;
        this.flags = List.of(flags);
    }

    /** {@return the system property that holds the store's address} */
    public String property() {
        return "reactivelock." + id;
    }

    String id() {
        return id;
    }

    /** {@return the reason why the store is unavailable, or empty if it is available} */
    public Optional<String> missing() {
        return named().isPresent()
                ? Optional.empty()
                : emulator == null ? Optional.of(property() + " is not set") : emulator.missing();
    }

    /**
     * Returns the address shared by all tests of this JVM. The first call starts the emulator, unless an address is
     * configured, and prints which server is used. The emulator stops when the JVM exits.
     *
     * @return the address
     * @throws IllegalStateException if the store is unavailable
     */
    public synchronized String address() {
        if (shared == null) {
            shared = unusedAddress();
            System.out.println("Tests use " + (named().isPresent() ? "the configured server" : "the emulator " + id));
        }
        return shared;
    }

    /**
     * Starts a further emulator, for a program that needs an empty store. It stops when the JVM exits.
     *
     * @return its address, or the configured address if there is one
     * @throws IllegalStateException if the store is unavailable
     */
    public String unusedAddress() {
        return named().orElseGet(() -> Ports.tryUntilFree(this::start));
    }

    private Optional<String> named() {
        return ServerAddress.named(property(), "REACTIVELOCK_" + id.toUpperCase(Locale.ROOT));
    }

    private String start(int port) throws IOException {
        Executable program = Optional.ofNullable(emulator)
                .orElseThrow(() -> new IllegalStateException(missing().orElseThrow()));
        List<String> command = new ArrayList<>(List.of(program.command()));
        command.addAll(flags);
        command.add(String.valueOf(port));
        Path directory = Files.createTempDirectory("reactive-lock-" + id + "-");
        Path script = Files.writeString(directory.resolve("keep-alive.cjs"), NODE_PATCHES);
        String preload = "--require \"" + script.toString().replace('\\', '/') + "\"";
        new ServerProcess(port, directory, command, Map.of("NODE_OPTIONS", preload)).awaitPort();
        int reached = ReplyDelay.isSet() ? ReplyDelay.before("127.0.0.1", port).port() : port;
        return String.format(Locale.ROOT, address, reached);
    }
}
