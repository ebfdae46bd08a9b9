package io.reactivelock.fencing.r2dbc;

class LockAndWriteTest extends LockAndWriteContract.OnPostgres {
    LockAndWriteTest() {
        super(R2dbcSubject.onPostgres());
    }
}
