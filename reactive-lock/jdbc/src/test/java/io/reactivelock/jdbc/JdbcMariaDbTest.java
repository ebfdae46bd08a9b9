package io.reactivelock.jdbc;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** MariaDB's driver on the default server. */
@Tag("full")
class JdbcMariaDbTest extends AllContracts {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private MySqlDatabase database;

    @Override
    Store newStore() {
        database = MYSQL.server().newDatabase();
        return Store.of(database, "mariadb");
    }

    @Test
    void sharesItsLocksWithAClientOnR2dbc() {
        MySqlLockBackend reactive = MySqlLockBackend.create(ConnectionFactories.get(database.r2dbcMariadbUrl()))
                .replyTimeout(Store.PATIENCE);

        acquiresRenewsAndReleases(reactive);
        reactive.close().block(Store.PATIENCE);
    }
}
