package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class WriteOnceTest extends WriteOnceContract<Database> {
    WriteOnceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
