package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Tag;

@Tag("delayed")
class VerifySchemaTest extends VerifySchemaContract.OnPostgres {
    VerifySchemaTest() {
        super(R2dbcSubject.onPostgres());
    }
}
