package io.reactivelock.fencing.r2dbc;

class AdvanceTest extends AdvanceContract.OnPostgres {
    AdvanceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
