package io.reactivelock.fencing.r2dbc;

class SchemaTest extends SchemaRightsContract {
    SchemaTest() {
        super(R2dbcSubject.onPostgres());
    }
}
