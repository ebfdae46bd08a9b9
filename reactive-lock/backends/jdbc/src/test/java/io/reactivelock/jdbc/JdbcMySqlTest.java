package io.reactivelock.jdbc;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** MySQL's driver on MySQL. */
@Tag("nightly")
class JdbcMySqlTest extends Contracts {
    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.of(MySqlFlavour.MYSQL);

    @Override
    Store newStore() {
        return Store.of(MYSQL.server().newDatabase(), "mysql");
    }
}
