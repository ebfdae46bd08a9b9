package io.reactivelock.speed.sale;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.testservers.PostgresServer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.jdbc.core.JdbcTemplate;

/** Rows of the table {@code item} that only one shop sells, so that shops share no lock and no fence. */
final class Items {
    static final int COUNT = 16;
    static final String READ = "SELECT stock FROM item WHERE id = $1";

    /** Writes the value that the client has computed, so that a broken lock loses sales. */
    static final String WRITE = "UPDATE item SET stock = $1 WHERE id = $2";

    private static final long INITIAL_STOCK = 1_000_000_000;

    private final JdbcTemplate jdbc;
    private final List<Integer> ids;

    /** Inserts new rows. */
    Items(Servers servers) {
        this.jdbc = servers.jdbc();
        this.ids = jdbc.query(
                "INSERT INTO item (stock) SELECT ? FROM generate_series(1, ?) RETURNING id",
                (row, index) -> row.getInt(1),
                INITIAL_STOCK,
                COUNT);
    }

    /** Starts a server that waits for its disk, and accepts the connections of all shops at once. */
    static PostgresServer startServer() {
        return PostgresServer.start(Map.of("fsync", "on", "synchronous_commit", "on", "max_connections", "600"));
    }

    /** Creates the tables for the items, the fences and the locks. */
    static void createSchema(Servers servers) {
        ConnectionFactory connections = ConnectionFactories.get(servers.postgres());
        R2dbcFencingGuard.create(connections)
                .createSchema()
                .then(PostgresLockBackend.create(connections).createSchema())
                .block();
        servers.jdbc().execute("CREATE TABLE item (id serial PRIMARY KEY, stock bigint NOT NULL)");
    }

    static String lockName(int item) {
        return "item:" + item;
    }

    static LockRequest request(int item) {
        return LockRequest.of(lockName(item)).leaseTime(Subject.LEASE_TIME).waitTime(Subject.WAIT_TIME);
    }

    List<Integer> ids() {
        return ids;
    }

    long storedSales() {
        return Objects.requireNonNull(jdbc.queryForObject(
                "SELECT sum(? - stock) FROM item WHERE id = ANY (?)",
                Long.class,
                INITIAL_STOCK,
                ids.stream().mapToInt(Integer::intValue).toArray()));
    }
}
