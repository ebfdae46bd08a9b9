package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
@Tag("delayed")
class FenceRowsTest extends FenceRowsContract {
    FenceRowsTest() {
        super(R2dbcSubject.onPostgres());
    }
}
