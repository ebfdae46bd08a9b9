package io.reactivelock.fencing.r2dbc;

class EnforceTest extends EnforceContract.OnPostgres {
    EnforceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
