package io.reactivelock.fencing.r2dbc;

class R2dbcHandleTest extends R2dbcHandleContract.OnPostgres {
    R2dbcHandleTest() {
        super(R2dbcSubject.onPostgres());
    }
}
