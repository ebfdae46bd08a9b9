package io.reactivelock.sqlserver;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/** Runs if {@code -Dreactivelock.sqlserver=r2dbc:mssql://user:password@host/database} names a server. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class SqlServerContractTest implements LockListingContract, ShortLivedProcessContract {
    @RegisterExtension
    static final OptionalServerExtension SQL_SERVER = new OptionalServerExtension(OptionalServer.SQL_SERVER);

    private static ConnectionPool pool;
    private static SqlServerLockBackend backend;

    @BeforeAll
    static void open() {
        pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(SQL_SERVER.address()))
                .maxSize(16)
                .build());
        backend = SqlServerLockBackend.create(pool);
        Mono.when(backend.createSchema(), backend.createSchema()).block(PATIENCE);
    }

    @AfterAll
    static void close() {
        pool.close().block(PATIENCE);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return SqlServerLockBackend.create(pool);
    }

    @Override
    public int locksForSeveralSteps() {
        return LockSql.ROWS_PER_STEP + 1;
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(2);
    }
}
