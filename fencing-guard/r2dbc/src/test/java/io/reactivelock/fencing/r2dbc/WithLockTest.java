package io.reactivelock.fencing.r2dbc;

class WithLockTest extends WithLockContract.OnPostgres {
    WithLockTest() {
        super(R2dbcSubject.onPostgres());
    }
}
