package io.reactivelock.fencing.mutiny;

import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class OnPostgresTest extends MutinyGuardContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @SuppressWarnings("NullAway.Init")
    static Shop application;

    OnPostgresTest() {
        super(application);
    }

    @BeforeAll
    static void start() {
        application = Shop.onPostgres(POSTGRES.server());
    }

    @AfterAll
    static void stop() {
        application.close();
    }
}
