package io.reactivelock.vertx.idempotency;

import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The transactions on PostgreSQL. */
@Tag("full")
class OnPostgresTest extends TransactionContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Shop shared;

    OnPostgresTest() {
        super(shared);
    }

    @BeforeAll
    static void createTables() {
        shared = Shop.on(POSTGRES.server());
    }
}
