package io.reactivelock.fencing.r2dbc;

class BulkAdvanceTest extends BulkAdvanceContract.OnPostgres {
    BulkAdvanceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
