package io.reactivelock.fencing.mysql;

import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.MySqlTakeoverContract;
import io.reactivelock.fencing.r2dbc.R2dbcSubject;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The takeovers on the default server. The nightly run repeats them with each driver. */
@Tag("full")
class TakeoverTest extends MySqlTakeoverContract {
    @RegisterExtension
    static final MySqlExtension SERVER = new MySqlExtension();

    private static MySqlGuardDatabase shared;

    TakeoverTest() {
        super(new GuardPair<>(shared, R2dbcSubject::open));
    }

    @BeforeAll
    static void create() {
        shared = MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
    }
}
