package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What the guard sends under a permit, and what it leaves in the session. */
@Tag("full")
class PermitsTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static final LockRequest PERMIT =
            LockRequest.of("prices").permits(1, 2).leaseTime(Duration.ofHours(1));
    private static final String SALE = "INSERT INTO sale VALUES ('prices')";
    private static final String LATER_WRITER = "CALL fencing_guard_advance_v1('prices', 1 << 61, X'03', 100, 0)";

    private final MySqlDatabase database = MYSQL.server().newDatabase();
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final ConnectionPool one = Database.pool(ConnectionFactories.get(database.r2dbcMariadbUrl()), 1);
    private final R2dbcFencingGuard guard = MySqlFencingGuard.create(one);

    @BeforeEach
    void createTable() {
        database.execute("CREATE TABLE sale (resource VARCHAR(20))");
    }

    @AfterEach
    void close() {
        locks.close().then(one.disposeLater()).block(PATIENCE);
    }

    @Test
    void aTransactionThatOnlyReadsNeedsNoSchema() { // E23
        inTransaction("SELECT * FROM sale");

        assertThatThrownBy(() -> inTransaction(SALE)).hasMessageContaining("createSchema");
        assertThat(database.execute("SELECT * FROM sale")).isEmpty();
    }

    @Test
    void anOvertakenReaderCannotCommitThroughDdl() { // E23
        guard.createSchema().block(PATIENCE);
        database.execute(LATER_WRITER);

        assertThatThrownBy(() -> inTransaction(SALE, "CREATE TABLE other (id INT)"))
                .isInstanceOf(StaleTokenException.class);

        assertThat(database.execute("SELECT * FROM sale")).isEmpty();
    }

    /** The next writer would terminate a session that has kept one. */
    @ParameterizedTest
    @ValueSource(strings = {"write", "once", "check"})
    void leavesNoNamedLockAfterACommitOrARejection(String call) { // G7
        guard.createSchema().block(PATIENCE);
        Function<Connection, Mono<Void>> sale = connection -> Database.run(connection, SALE);
        Mono<?> write = guard.withLock(locks, PERMIT, permit -> switch (call) {
            case "write" -> guard.write("prices", permit.token(), sale);
            case "once" -> Once.create(one, "shop").run(Database.resource(), sale);
            default ->
                borrow(connection -> Mono.from(connection.beginTransaction())
                        .then(guard.check(connection, "prices", permit.token()))
                        .then(sale.apply(connection))
                        .then(Mono.defer(() -> Mono.from(connection.commitTransaction()))));
        });

        write.block(PATIENCE);
        assertThat(namedLocks()).isEqualTo("0");

        database.execute(LATER_WRITER);
        assertThatThrownBy(() -> write.block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        assertThat(namedLocks()).isEqualTo("0");
        assertThat(database.execute("SELECT * FROM sale")).hasSize(1);
    }

    @Test
    void opensNoEnforcedTable() { // E17
        R2dbcFencingGuard owner = MySqlFencingGuard.create(
                ConnectionFactories.get(MYSQL.server().rootIn(database).r2dbcMariadbUrl()));
        owner.createSchema().then(owner.enforce("sale", "resource")).block(PATIENCE);
        Mono<Void> write = guard.lockAndWrite(locks, PERMIT, connection -> Database.run(connection, SALE));

        assertThatThrownBy(() -> write.block(PATIENCE)).hasMessageContaining("is enforced");
        assertThatThrownBy(() -> inTransaction(SALE)).hasMessageContaining("is enforced");
    }

    private void inTransaction(String... statements) {
        FencedShop.of(database.r2dbcMariadbUrl()).underLock(locks, PERMIT, connection -> {
            Mono.from(connection.beginTransaction()).block(PATIENCE);
            for (String sql : statements) {
                FencedShop.run(connection, sql);
            }
            Mono.from(connection.commitTransaction()).block(PATIENCE);
        });
    }

    private String namedLocks() {
        return borrow(connection -> Flux.from(connection
                                .createStatement("SELECT CONCAT(RELEASE_ALL_LOCKS())")
                                .execute())
                        .concatMap(result -> result.map(row -> String.valueOf(row.get(0, String.class))))
                        .single())
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    private <T> Mono<T> borrow(Function<Connection, Mono<T>> work) {
        return Mono.usingWhen(one.create(), work, Connection::close);
    }
}
