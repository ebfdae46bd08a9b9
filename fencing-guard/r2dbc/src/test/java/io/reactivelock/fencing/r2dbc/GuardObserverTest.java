package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class GuardObserverTest extends GuardObserverContract<Database> {
    GuardObserverTest() {
        super(R2dbcSubject.onPostgres());
    }
}
