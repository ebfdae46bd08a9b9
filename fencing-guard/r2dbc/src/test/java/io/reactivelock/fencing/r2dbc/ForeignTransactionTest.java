package io.reactivelock.fencing.r2dbc;

class ForeignTransactionTest extends ForeignTransactionContract<Database> {
    ForeignTransactionTest() {
        super(R2dbcSubject.onPostgres());
    }
}
