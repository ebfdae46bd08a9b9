package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("full")
@Tag("delayed")
class EnforceTest extends EnforceContract.OnPostgres {
    EnforceTest() {
        super(R2dbcSubject.onPostgres());
    }
}
