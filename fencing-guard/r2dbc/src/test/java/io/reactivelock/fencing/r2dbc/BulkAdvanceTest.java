package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class BulkAdvanceTest extends BulkAdvanceContract.OnPostgres {
    BulkAdvanceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
