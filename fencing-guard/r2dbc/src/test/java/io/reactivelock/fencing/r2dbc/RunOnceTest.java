package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class RunOnceTest extends RunOnceContract<Database> {
    RunOnceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
