package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
@Tag("full")
class R2dbcHandleTest extends R2dbcHandleContract.OnPostgres {
    R2dbcHandleTest() {
        super(R2dbcSubject.onPostgres());
    }
}
