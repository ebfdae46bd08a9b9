package io.reactivelock.spring.fenced;

import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class ByDefaultOnMySqlTest extends ByDefaultContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Override
    String newDatabase() {
        return MYSQL.server().newDatabase().r2dbcMariadbUrl();
    }
}
