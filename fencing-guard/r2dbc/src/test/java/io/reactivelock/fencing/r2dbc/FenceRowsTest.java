package io.reactivelock.fencing.r2dbc;

class FenceRowsTest extends FenceRowsContract {
    FenceRowsTest() {
        super(R2dbcSubject.onPostgres());
    }
}
