package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("delayed")
class OutcomesTest extends OutcomesContract.OnPostgres {
    OutcomesTest() {
        super(R2dbcSubject.onPostgres());
    }
}
