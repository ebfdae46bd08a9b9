package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
@Tag("delayed")
class RowFenceTest extends RowFenceContract.OnPostgres {
    RowFenceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
