package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class R2dbcTest extends R2dbcContract.OnPostgres {
    R2dbcTest() {
        super(R2dbcSubject.onPostgres());
    }
}
