package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class CheckTest extends CheckContract.OnPostgres {
    CheckTest() {
        super(R2dbcSubject.onPostgres());
    }
}
