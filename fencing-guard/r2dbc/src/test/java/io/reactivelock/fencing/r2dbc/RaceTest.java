package io.reactivelock.fencing.r2dbc;

class RaceTest extends RaceContract<Database> {
    RaceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
