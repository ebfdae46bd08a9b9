package io.reactivelock.fencing.r2dbc;

class LateWorkTest extends LateWorkContract<Database> {
    LateWorkTest() {
        super(R2dbcSubject.onPostgres());
    }
}
