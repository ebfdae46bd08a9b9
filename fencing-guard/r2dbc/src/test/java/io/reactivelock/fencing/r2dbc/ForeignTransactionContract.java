package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Transactions that other code has begun: a transaction manager, or an earlier user of a pooled connection. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class ForeignTransactionContract<D extends GuardDatabase> extends GuardContract<D> {
    private final TcpProxy proxy = proxy();
    private final GuardSubject single = behind(proxy, 1);

    protected ForeignTransactionContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(single.advance(resource, first));
    }

    /** The state of a forgotten BEGIN when the guard borrows the connection. */
    enum Begin {
        ANSWERED,
        ON_ITS_WAY,
        ON_ITS_WAY_TO_READ_ONLY
    }

    @ParameterizedTest
    @EnumSource
    void advanceReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E2, E5
        after(begin, single.advance(resource, second));
        assertThat(database.highest(resource)).isEqualTo(34);

        after(begin, single.advance(Map.of(resource, Database.token(35), resource + ":other", first)));
        assertThat(database.highest(resource)).isEqualTo(35);
    }

    @ParameterizedTest
    @EnumSource
    void updateReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E5
        assertThat(after(begin, single.update(resource, first, "INSERT INTO log (resource) VALUES ($1)", resource)))
                .isOne();
        assertThat(written()).isOne();

        assertThat(after(begin, single.update(resource, first, "DELETE FROM log WHERE resource = $1", resource)))
                .isOne();
        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void writeReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E5
        after(begin, single.write(resource, first, this::insert));
        after(begin, single.writeOnce(resource, first, "pay", this::insert));

        assertThat(written()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void lockAndWriteReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E5
        ForgetfulBackend backend = new ForgetfulBackend(true);
        backend.counter.set(first.value());
        LockClient locks = LockClient.create(backend);

        // A guard's later calls can begin with other SQL than its first.
        after(begin, single.lockAndWrite(locks, LockRequest.of(resource), this::insert));
        after(begin, single.lockAndWrite(locks, LockRequest.of(resource), this::insert));

        assertThat(written()).isEqualTo(2);
        await(locks.close());
    }

    @ParameterizedTest
    @EnumSource
    void onceReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E5, T6
        after(begin, single.once(resource).run("pay", this::insert));

        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void fenceOffReplacesAConnectionWithAnOpenTransaction(Begin begin) { // E5, O4
        assertThat(after(begin, single.fenceOff(resource, 40))).isTrue();

        assertThat(database.highest(resource)).isEqualTo(40);
    }

    @Test
    void createSchemaCommitsNoForeignTransaction() { // E5
        after(Begin.ANSWERED, single.createSchema());
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    void aManagersCommitCommitsTheCheckedWrite(String isolation) { // E5, E17
        String table = table();
        await(owner().enforce(table, "id"));
        GuardSession managed = begin(isolation);

        await(database.admit(managed)
                .then(guard.check(managed.wrapped(), resource, first))
                .then(managed.run("UPDATE " + table + " SET amount = 1"))
                .then(managed.commit()));

        assertThat(database.number("SELECT amount FROM " + table)).isOne();
    }

    @Test
    void aManagersRollbackUndoesTheWriteAndFreesTheFence() { // E5
        GuardSession managed = begin(READ_COMMITTED);

        await(guard.check(managed.wrapped(), resource, second)
                .then(insert(managed))
                .then(managed.rollback()));

        assertThat(written()).isZero();
        assertThat(database.highest(resource)).isEqualTo(33);
        await(guard.advance(resource, second));
    }

    @Test
    void rejectsAStaleTokenAndAutoCommitBehindAWrapper() { // E1, E5
        await(guard.advance(resource, second));
        GuardSession managed = begin(READ_COMMITTED).wrapped();

        assertStale(guard.check(managed, resource, first).then(insert(managed)), 34);
        assertFails(guard.check(connect(guard).wrapped(), resource, second), Kind.PERMANENT, "auto-commit");
        assertThat(written()).isZero();
    }

    /** Runs a call after other code has returned the pool's only connection with an open transaction. */
    private <T> @Nullable T after(Begin begin, Mono<T> call) {
        String foreign = Database.resource();
        GuardSession careless = single.borrow().blockOptional(PATIENCE).orElseThrow();
        if (begin == Begin.ANSWERED) {
            await(careless.run("START TRANSACTION")
                    .then(careless.run("INSERT INTO log (resource) VALUES ('" + foreign + "')")));
        } else {
            long replied = proxy.replyBytes();
            proxy.holdReplies();
            start(careless.run(begin == Begin.ON_ITS_WAY ? "START TRANSACTION" : "START TRANSACTION READ ONLY"));
            await(proxy.whenReplyBytes(replied + 1));
        }
        start(careless.close());
        long requested = proxy.requestBytes();
        Mono<T> result = start(call);
        // a driver without a pipeline sends nothing before the reply
        await(proxy.whenRequestBytes(requested + 1).take(Duration.ofMillis(100)));
        proxy.releaseReplies();

        T value = await(result);
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + foreign + "'"))
                .isZero();
        return value;
    }

    /** Creates a table with one row for the resource. */
    private String table() {
        String table = "t_" + UUID.randomUUID().toString().replace("-", "");
        database.execute("CREATE TABLE " + table + " (id " + database.textType() + " PRIMARY KEY, amount int)");
        database.execute("INSERT INTO " + table + " VALUES ('" + resource + "', 0)");
        return table;
    }
}
