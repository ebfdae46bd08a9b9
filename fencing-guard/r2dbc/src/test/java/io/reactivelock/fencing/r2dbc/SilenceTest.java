package io.reactivelock.fencing.r2dbc;

class SilenceTest extends SilenceContract<Database> {

    SilenceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
