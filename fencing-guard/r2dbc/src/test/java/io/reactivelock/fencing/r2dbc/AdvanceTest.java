package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class AdvanceTest extends AdvanceContract.OnPostgres {
    AdvanceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
