package io.reactivelock.fencing.r2dbc;

class RowFenceTest extends RowFenceContract.OnPostgres {
    RowFenceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
