package io.reactivelock.fencing.r2dbc;

class WriteTest extends WriteContract.OnPostgres {
    WriteTest() {
        super(R2dbcSubject.onPostgres());
    }
}
