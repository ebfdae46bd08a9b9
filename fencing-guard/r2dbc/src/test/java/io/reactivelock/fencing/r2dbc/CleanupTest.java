package io.reactivelock.fencing.r2dbc;

class CleanupTest extends CleanupContract.OnPostgres {
    CleanupTest() {
        super(R2dbcSubject.onPostgres());
    }
}
