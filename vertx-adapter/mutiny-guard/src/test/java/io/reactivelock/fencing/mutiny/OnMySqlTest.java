package io.reactivelock.fencing.mutiny;

import io.reactivelock.testservers.MySqlExtension;
import io.vertx.mysqlclient.MySQLConnectOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class OnMySqlTest extends MutinyGuardContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @SuppressWarnings("NullAway.Init")
    static Shop application;

    OnMySqlTest() {
        super(application);
    }

    @BeforeAll
    static void start() {
        application = new Shop(
                MySQLConnectOptions.fromUri(MYSQL.server().newDatabase().vertxUri()));
    }

    @AfterAll
    static void stop() {
        application.close();
    }
}
