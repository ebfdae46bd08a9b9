package io.reactivelock.fencing.jdbc;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contracts on MariaDB with its own driver. */
@Tag("nightly")
class MariaDbGuardTest extends JdbcOnMySql {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

    MariaDbGuardTest() {
        super(SERVER, Driver.MARIADB);
    }
}
