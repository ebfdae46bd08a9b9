package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StaleWritesTest extends Shop {
    int writes() {
        return 40;
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    @DisplayName("E1, E2: no write commits after the next holder has advanced and read")
    void acceptsNone(String level) {
        ConnectionPool holders = pool(database, 4, "SET SESSION TRANSACTION ISOLATION LEVEL " + level);
        StaleWriteRace race = new StaleWriteRace(holders, pool);

        StaleWriteRace.Tally guarded = race.untilLost(writes());
        StaleWriteRace.Tally control = race.untilStale(StaleWriteRace.Form.CONTROL);

        System.out.println(server().flavour() + ", " + level + ": guard " + guarded + ", control " + control);
        assertThat(guarded.stale()).isZero();
        assertThat(control.stale()).isPositive();
    }
}
