package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("nightly")
class FailoverTest extends FailoverContract {
    FailoverTest() {
        super(R2dbcSubject.onPostgres());
    }
}
