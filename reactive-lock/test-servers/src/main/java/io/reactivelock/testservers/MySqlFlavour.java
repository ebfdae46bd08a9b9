package io.reactivelock.testservers;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * The two kinds of {@link MySqlServer}. No artifact contains their binaries. Put {@code mariadbd} or {@code mysqld} on
 * the {@code PATH}, or set its path in {@code REACTIVELOCK_MARIADB_EXECUTABLE} or
 * {@code REACTIVELOCK_MYSQL_EXECUTABLE}. To use an existing server, set {@code REACTIVELOCK_MARIADB} or
 * {@code REACTIVELOCK_MYSQL} to a URL such as {@code r2dbc:mysql://root:password@host:3306}. Each variable has a
 * matching system property, such as {@code reactivelock.mysql.executable}, which takes precedence.
 */
public enum MySqlFlavour {
    /** MariaDB. */
    MARIADB("mariadb", "mariadbd", "mariadb:11.8"),

    /** Oracle's MySQL. */
    MYSQL("mysql", "mysqld", "mysql:9.6");

    private final String id;
    private final String program;
    private final String image;

    MySqlFlavour(String id, String program, String image) {
        this.id = id;
        this.program = program;
        this.image = image;
    }

    /**
     * Returns the flavour for tests that run on either. It is MariaDB, unless the system property
     * {@code reactivelock.mysql.flavour} or the variable {@code REACTIVELOCK_MYSQL_FLAVOUR} is {@code mysql}.
     *
     * @return the flavour
     * @throws IllegalArgumentException if the setting is neither {@code mariadb} nor {@code mysql}
     */
    public static MySqlFlavour byDefault() {
        String named = ServerAddress.named("reactivelock.mysql.flavour", "REACTIVELOCK_MYSQL_FLAVOUR")
                .orElse(MARIADB.id);
        return Arrays.stream(values())
                .filter(flavour -> flavour.id.equalsIgnoreCase(named))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("the flavour must be mariadb or mysql, but was " + named));
    }

    /** {@return the reason why {@link MySqlServer#shared(MySqlFlavour)} has no server, or empty if it has one} */
    public Optional<String> missing() {
        return address().isPresent() ? Optional.empty() : missingExecutable().filter(reason -> !Docker.answers());
    }

    /** {@return the reason why no dedicated server can start, or empty if one can} */
    public Optional<String> missingExecutable() {
        return executable().missing().or(() -> MySqlInstallation.of(this).mismatch());
    }

    Optional<String> address() {
        return ServerAddress.named("reactivelock." + id, "REACTIVELOCK_" + id.toUpperCase(Locale.ROOT));
    }

    Executable executable() {
        return new Executable(program, id);
    }

    String id() {
        return id;
    }

    String image() {
        return image;
    }
}
