package io.reactivelock.integration;

import io.reactivelock.spi.LockBackend;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
@DisplayName("A LeaseLockRegistry on PostgreSQL")
class OnPostgresTest extends OnStore {
    @Override
    LockBackend backend(Servers on) {
        return on.postgresBackend();
    }
}
