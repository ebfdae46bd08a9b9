package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
@Tag("delayed")
class WithLockTest extends WithLockContract.OnPostgres {
    WithLockTest() {
        super(R2dbcSubject.onPostgres());
    }
}
