package io.reactivelock.fencing.r2dbc;

class UpdateTest extends UpdateContract.OnPostgres {
    UpdateTest() {
        super(R2dbcSubject.onPostgres());
    }
}
