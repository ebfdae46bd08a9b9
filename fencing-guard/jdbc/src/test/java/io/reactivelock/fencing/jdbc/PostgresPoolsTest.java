package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.r2dbc.Database;
import java.util.Map;
import org.junit.jupiter.api.Tag;

@Tag("full")
class PostgresPoolsTest extends EvictionContract {
    PostgresPoolsTest() {
        super(
                Database.shared(),
                Driver.POSTGRESQL.connections(
                        Database.shared(),
                        Database.shared().host(),
                        Database.shared().port(),
                        Map.of()));
    }
}
