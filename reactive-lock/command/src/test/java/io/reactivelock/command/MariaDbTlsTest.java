package io.reactivelock.command;

import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.DisplayName;

@DisplayName("TLS to MariaDB")
class MariaDbTlsTest extends MySqlTlsContract {
    MariaDbTlsTest() {
        super(MySqlFlavour.MARIADB);
    }
}
