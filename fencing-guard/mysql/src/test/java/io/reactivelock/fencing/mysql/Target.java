package io.reactivelock.fencing.mysql;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;

/** The server and the driver of a test. */
interface Target {
    default MySqlServer server() {
        return MySqlServer.shared();
    }

    default String url(MySqlDatabase target) {
        return target.r2dbcMariadbUrl();
    }
}
