package io.reactivelock.fencing.r2dbc;

class R2dbcTest extends R2dbcContract.OnPostgres {
    R2dbcTest() {
        super(R2dbcSubject.onPostgres());
    }
}
