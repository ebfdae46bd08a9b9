package io.reactivelock.spring.jdbc;

import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class JpaOnMySqlTest extends JpaContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Override
    String newDatabase() {
        return MYSQL.server().newDatabase().jdbcUrl();
    }
}
