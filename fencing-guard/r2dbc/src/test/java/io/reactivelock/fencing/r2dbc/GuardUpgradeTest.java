package io.reactivelock.fencing.r2dbc;

class GuardUpgradeTest extends GuardUpgradeContract {
    GuardUpgradeTest() {
        super(R2dbcSubject.onPostgres());
    }
}
