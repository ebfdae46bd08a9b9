package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
@Tag("full")
class ForeignTransactionTest extends ForeignTransactionContract<Database> {
    ForeignTransactionTest() {
        super(R2dbcSubject.onPostgres());
    }
}
