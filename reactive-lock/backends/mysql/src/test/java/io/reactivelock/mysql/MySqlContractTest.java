package io.reactivelock.mysql;

import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
@Tag("delayed")
class MySqlContractTest extends MySqlBackendContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Override
    MySqlFixture newFixture() {
        return new MySqlFixture(MYSQL.server());
    }
}
