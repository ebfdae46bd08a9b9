package io.reactivelock.fencing.sqlserver;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs where {@code -Dreactivelock.sqlserver=r2dbc:mssql://user:password@host/database} names a server. */
@Tag("full")
class SqlServerFencingGuardTest implements RecordGuardContract {
    @RegisterExtension
    static final OptionalServerExtension SQL_SERVER = new OptionalServerExtension(OptionalServer.SQL_SERVER);

    private static ConnectionPool pool;
    private static SqlServerFencingGuard guard;

    @BeforeAll
    static void open() {
        pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(SQL_SERVER.address()))
                .maxSize(20)
                .build());
        guard = SqlServerFencingGuard.create(pool);
        Mono.when(guard.createSchema(), guard.createSchema()).block(PATIENCE);
        Mono.usingWhen(
                        pool.create(),
                        connection -> execute(
                                connection,
                                "IF OBJECT_ID('record', 'U') IS NULL"
                                        + " CREATE TABLE record (id varchar(64) PRIMARY KEY, content varchar(64))"),
                        Connection::close)
                .block(PATIENCE);
    }

    @AfterAll
    static void close() {
        pool.close().block(PATIENCE);
    }

    private static Mono<Void> execute(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .concatMap(result -> result.getRowsUpdated())
                .then();
    }

    private static Mono<Void> put(Connection connection, String resource, String value) {
        return execute(
                connection,
                "UPDATE record SET content = '" + value + "' WHERE id = '" + resource
                        + "' IF @@ROWCOUNT = 0 INSERT INTO record VALUES ('" + resource + "', '" + value + "')");
    }

    @Test
    @DisplayName("E1: work that continues after the server rolled back writes nothing")
    void writesNothingAfterARollback() {
        FencingToken token = new FencingToken(1, newHolder());
        String resource = token.holder().toString();
        guard.advance(resource, token).block(PATIENCE);

        Mono<Void> write = guard.write(
                resource,
                token,
                connection -> execute(connection, "ROLLBACK TRANSACTION").then(put(connection, resource, "unfenced")));

        assertThatThrownBy(() -> write.block(PATIENCE)).hasMessageContaining("left the transaction");
        assertThat(read(resource).blockOptional(PATIENCE)).isEmpty();
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(String resource, FencingToken token, String value) {
        return guard.write(resource, token, connection -> put(connection, resource, value));
    }

    @Override
    public Mono<Void> overwrite(String resource, String value) {
        return Mono.usingWhen(pool.create(), connection -> put(connection, resource, value), Connection::close);
    }

    @Override
    public Mono<String> read(String resource) {
        return Flux.usingWhen(
                        pool.create(),
                        connection -> Flux.from(connection
                                        .createStatement("SELECT content FROM record WHERE id = '" + resource + "'")
                                        .execute())
                                .concatMap(result -> result.map((row, metadata) -> row.get(0, String.class))),
                        Connection::close)
                .next();
    }
}
