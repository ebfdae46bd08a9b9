package io.reactivelock.fencing.r2dbc;

class RoundTripTest extends RoundTripContract<Database> {
    RoundTripTest() {
        super(R2dbcSubject.onPostgres(), new Limits(1, 1, 3, 3, 3));
    }
}
