package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class MySqlDataSourceTest extends MySqlDataSourceContract {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

    private static MySqlGuardDatabase shared;

    MySqlDataSourceTest() {
        super(shared, Driver.CONNECTOR_J);
    }

    @BeforeAll
    static void create() {
        shared = MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
    }
}
