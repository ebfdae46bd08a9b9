package io.reactivelock.fencing.r2dbc.tools;

import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class RowLockTest extends RowLockContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    RowLockTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }
}
