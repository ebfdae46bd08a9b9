package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class WriteTest extends WriteContract.OnPostgres {
    WriteTest() {
        super(R2dbcSubject.onPostgres());
    }
}
