package io.reactivelock.testservers;

import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that provides the MariaDB or MySQL server shared by all tests of the JVM. It starts the server
 * before the first test that needs it. If no server is available, it skips the tests and reports the reason.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final MySqlExtension MYSQL = new MySqlExtension();
 *
 * @Test
 * void works() {
 *     String url = MYSQL.server().newDatabase().r2dbcMariadbUrl(); // pass this to the code under test
 * }
 * }</pre>
 */
public final class MySqlExtension extends MissingServerExtension implements BeforeAllCallback {
    private final MySqlFlavour flavour;
    private final boolean shared;

    /** Creates the extension for {@link MySqlFlavour#byDefault()}. */
    public MySqlExtension() {
        this(MySqlFlavour.byDefault(), true);
    }

    private MySqlExtension(MySqlFlavour flavour, boolean shared) {
        this(flavour.id(), shared ? flavour::missing : flavour::missingExecutable, flavour, shared);
    }

    private MySqlExtension(String id, Supplier<Optional<String>> missing, MySqlFlavour flavour, boolean shared) {
        super(id, missing);
        this.flavour = flavour;
        this.shared = shared;
    }

    /**
     * Creates the extension for tests that need one kind of server.
     *
     * @param flavour the kind of server
     * @return the extension
     */
    public static MySqlExtension of(MySqlFlavour flavour) {
        return new MySqlExtension(flavour, true);
    }

    /** {@return an extension for tests that start their own servers of {@link MySqlFlavour#byDefault()}} */
    public static MySqlExtension ofOnesOwn() {
        return ofOnesOwn(MySqlFlavour.byDefault());
    }

    /**
     * Creates the extension for tests that start their own servers of one kind.
     *
     * @param flavour the kind of server
     * @return the extension
     */
    public static MySqlExtension ofOnesOwn(MySqlFlavour flavour) {
        return new MySqlExtension(flavour, false);
    }

    /** {@return an extension for tests that start a {@link GaleraCluster}} */
    public static MySqlExtension ofGalera() {
        return new MySqlExtension("galera", GaleraCluster::missing, MySqlFlavour.MARIADB, false);
    }

    /** {@return {@link MySqlServer#shared(MySqlFlavour)} for this extension's flavour} */
    public MySqlServer server() {
        return MySqlServer.shared(flavour);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        if (shared) {
            server();
        }
    }
}
