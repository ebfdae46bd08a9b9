package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class FenceOffTest extends FenceOffContract.OnPostgres {
    FenceOffTest() {
        super(R2dbcSubject.onPostgres());
    }
}
