package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class GaleraTest {
    private static final int WRITES = Boolean.getBoolean("reactivelock.long") ? 2_000 : 300;

    @RegisterExtension
    static final MySqlExtension GALERA = MySqlExtension.ofGalera();

    @Test
    @DisplayName("E1: with holders on two nodes, no stale write commits; a check that only locks accepts some")
    void acceptsNoStaleWrite() {
        try (GaleraCluster cluster = GaleraCluster.start()) {
            List<MySqlDatabase> nodes = cluster.newDatabase();
            nodes.get(0).execute("CREATE TABLE stock " + Shop.STOCK);
            ConnectionPool holders = pool(nodes.get(0));
            ConnectionPool successors = pool(nodes.get(1));
            try {
                Shop.await(MySqlFencingGuard.create(holders).createSchema());
                cluster.awaitReplication();
                StaleWriteRace race = new StaleWriteRace(holders, successors);

                StaleWriteRace.Tally guarded = race.untilLost(WRITES);
                StaleWriteRace.Tally control = race.untilStale(StaleWriteRace.Form.LOCK_ONLY);

                System.out.println("Galera: guard " + guarded + ", control " + control);
                assertThat(guarded.stale()).isZero();
                assertThat(control.stale()).isPositive();
            } finally {
                holders.dispose();
                successors.dispose();
            }
        }
    }

    private static ConnectionPool pool(MySqlDatabase node) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(node.r2dbcMariadbUrl()))
                .build());
    }
}
