package io.reactivelock.fencing.r2dbc;

import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Repeats the tests behind PgBouncer in transaction mode. Its only client always gets the same, warm session. */
@Tag("nightly")
class PooledCachedPlansTest extends CachedPlansTest {
    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    private final PgBouncer bouncer = PgBouncer.start(database.server(), database.schema(), "transaction");

    @Override
    Terminal connect() {
        return open(database.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0)));
    }

    @AfterEach
    void stopPgBouncer() {
        bouncer.close();
    }
}
