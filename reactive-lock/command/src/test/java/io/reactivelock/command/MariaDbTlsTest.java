package io.reactivelock.command;

import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("TLS to MariaDB")
@Tag("full")
class MariaDbTlsTest extends MySqlTlsContract {
    MariaDbTlsTest() {
        super(MySqlFlavour.MARIADB);
    }
}
