package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.Lease;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import java.sql.SQLException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("full")
class PostgresLeaseTest extends PostgresLeaseContract {
    private final ConnectionPool pool = database.pool(1);
    private final CheckedConnections checked = new CheckedConnections(pool, context -> null);
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, OPTIONS);

    @Override
    protected void underLease(Work work) throws SQLException {
        Lease lease = Objects.requireNonNull(locks.acquire(request).block(PATIENCE));
        guard.advance(lease.name(), lease.token()).block(PATIENCE);
        Connection connection = Objects.requireNonNull(
                checked.create(pool.create()).contextWrite(lease::putInto).block(PATIENCE));
        try {
            work.run(new OnR2dbc(connection));
        } finally {
            Database.close(connection);
            lease.release().block(PATIENCE);
        }
    }

    @Override
    protected void close() {
        pool.close().block(PATIENCE);
    }

    private record OnR2dbc(Connection connection) implements Session {
        @Override
        public void begin() {
            Mono.from(connection.beginTransaction()).block(PATIENCE);
        }

        @Override
        public void commit() {
            Mono.from(connection.commitTransaction()).block(PATIENCE);
        }

        @Override
        public String ask(String sql) {
            return Objects.requireNonNull(
                    Flux.from(connection.createStatement(sql).execute())
                            .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                            .last("")
                            .block(PATIENCE));
        }
    }
}
