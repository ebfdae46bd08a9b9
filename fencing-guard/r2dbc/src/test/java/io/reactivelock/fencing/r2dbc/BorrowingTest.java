package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
@Tag("delayed")
class BorrowingTest extends ConnectionsContract<Database> {
    BorrowingTest() {
        super(R2dbcSubject.onPostgres());
    }
}
