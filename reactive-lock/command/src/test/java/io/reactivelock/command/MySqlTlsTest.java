package io.reactivelock.command;

import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.DisplayName;

@DisplayName("TLS to MySQL")
class MySqlTlsTest extends MySqlTlsContract {
    MySqlTlsTest() {
        super(MySqlFlavour.MYSQL);
    }
}
