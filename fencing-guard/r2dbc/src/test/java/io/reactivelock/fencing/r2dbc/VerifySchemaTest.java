package io.reactivelock.fencing.r2dbc;

class VerifySchemaTest extends VerifySchemaContract.OnPostgres {
    VerifySchemaTest() {
        super(R2dbcSubject.onPostgres());
    }
}
