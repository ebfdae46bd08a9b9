package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("nightly")
class DurabilityTest extends DurabilityContract {
    DurabilityTest() {
        super(R2dbcSubject.onPostgres());
    }
}
