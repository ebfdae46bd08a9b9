package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("delayed")
class FaultsTest extends FaultsContract.OnPostgres {
    FaultsTest() {
        super(R2dbcSubject.onPostgres());
    }
}
