package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class UpdateTest extends UpdateContract.OnPostgres {
    UpdateTest() {
        super(R2dbcSubject.onPostgres());
    }
}
