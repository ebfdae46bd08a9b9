package io.reactivelock.fencing.r2dbc;

class BorrowingTest extends ConnectionsContract<Database> {
    BorrowingTest() {
        super(R2dbcSubject.onPostgres());
    }
}
