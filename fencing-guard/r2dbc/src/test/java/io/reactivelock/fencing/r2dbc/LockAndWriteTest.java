package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class LockAndWriteTest extends LockAndWriteContract.OnPostgres {
    LockAndWriteTest() {
        super(R2dbcSubject.onPostgres());
    }
}
