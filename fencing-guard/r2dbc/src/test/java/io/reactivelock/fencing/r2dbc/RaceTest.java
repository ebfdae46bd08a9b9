package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
class RaceTest extends RaceContract<Database> {
    RaceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
