package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class LateWorkTest extends LateWorkContract<Database> {
    LateWorkTest() {
        super(R2dbcSubject.onPostgres());
    }
}
