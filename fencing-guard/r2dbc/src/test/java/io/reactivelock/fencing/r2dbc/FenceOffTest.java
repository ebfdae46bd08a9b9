package io.reactivelock.fencing.r2dbc;

class FenceOffTest extends FenceOffContract.OnPostgres {
    FenceOffTest() {
        super(R2dbcSubject.onPostgres());
    }
}
