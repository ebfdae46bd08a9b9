package io.reactivelock.fencing.r2dbc;

class CheckTest extends CheckContract.OnPostgres {
    CheckTest() {
        super(R2dbcSubject.onPostgres());
    }
}
