package io.reactivelock.fencing.r2dbc;

class GuardObserverTest extends GuardObserverContract<Database> {
    GuardObserverTest() {
        super(R2dbcSubject.onPostgres());
    }
}
