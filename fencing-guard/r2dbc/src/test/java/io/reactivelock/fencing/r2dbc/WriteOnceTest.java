package io.reactivelock.fencing.r2dbc;

class WriteOnceTest extends WriteOnceContract<Database> {
    WriteOnceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
