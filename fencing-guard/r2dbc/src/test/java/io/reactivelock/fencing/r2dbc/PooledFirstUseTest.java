package io.reactivelock.fencing.r2dbc;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The first use of a name behind PgBouncer in transaction mode. The tests run only if PgBouncer is installed. */
@Tag("nightly")
class PooledFirstUseTest extends FirstUseTest {
    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    private final PgBouncer bouncer = PgBouncer.start(database.server(), database.schema(), "transaction");

    @AfterEach
    void stop() {
        bouncer.close();
    }

    @Override
    ConnectionFactory connections() {
        return database.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0));
    }
}
