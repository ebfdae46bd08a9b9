package io.reactivelock.fencing.r2dbc;

class RunOnceTest extends RunOnceContract<Database> {
    RunOnceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
