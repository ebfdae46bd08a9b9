package io.reactivelock.command;

import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("TLS to MySQL")
@Tag("full")
class MySqlTlsTest extends MySqlTlsContract {
    MySqlTlsTest() {
        super(MySqlFlavour.MYSQL);
    }
}
