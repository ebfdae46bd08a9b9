package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.MySqlConnections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class WriteTest extends Shop {
    private static final String SETTINGS = "SELECT CONCAT_WS(' ', CONNECTION_ID(), @@autocommit, @@wait_timeout,"
            + " @@innodb_lock_wait_timeout, @fencing_guard_check IS NULL)";

    @Test
    @DisplayName("G7: the guard's own calls leave no prepared statement on the server")
    void preparesNothing() {
        ConnectionPool single = new ConnectionPool(
                ConnectionPoolConfiguration.builder(ConnectionFactories.get(database.r2dbcMariadbUrl()))
                        .initialSize(0)
                        .maxSize(1)
                        .build());
        try {
            R2dbcFencingGuard alone = MySqlFencingGuard.create(single);
            await(alone.advance(resource, token(2)));
            await(alone.write(resource, token(2), this::increment));

            Mono<String> prepared = on(
                    single,
                    connection -> Flux.from(connection
                                    .createStatement("SHOW SESSION STATUS LIKE 'Com_stmt_prepare'")
                                    .execute())
                            .concatMap(result -> result.map(row -> String.valueOf(row.get(1, String.class))))
                            .single());
            assertThat(await(prepared)).isEqualTo("0");
        } finally {
            single.dispose();
        }
    }

    @Test
    @DisplayName("E1, E8: a write needs a fence, and a token that is not below it")
    void checksTheToken() {
        assertFails(guard.write(resource, token(2), this::increment), Kind.PERMANENT, "no fence row");
        await(guard.advance(resource, token(2)));
        assertStale(guard.write(resource, token(1), this::increment), 2);
        assertStale(guard.write(resource, new FencingToken(2, new Holder(9, 9)), this::increment), 2);
        assertThatResult(guard.write(resource, token(2), this::increment)).isEqualTo(1L);
        assertThatResult(guard.write(resource, token(3), this::increment)).isEqualTo(1L);
        assertStale(guard.write(resource, token(2), this::increment), 3);
        assertThat(quantity()).isEqualTo(2);
    }

    @Test
    void returnsTheConnectionWithItsOwnSettings() {
        ConnectionPool one = pool(database, 1);
        R2dbcFencingGuard single = MySqlFencingGuard.create(one);
        MySqlConnections plain = new MySqlConnections(one, FencingGuardOptions.defaults());
        Mono<String> settings = on(one, connection -> value(connection, SETTINGS));
        String before = await(settings);
        Function<Connection, Mono<Long>> failing =
                connection -> increment(connection).then(Mono.error(new ArithmeticException()));

        for (Mono<?> call : List.of(
                single.advance(resource, token(2)),
                single.advance(resource, token(1)),
                single.write(resource, token(2), this::increment),
                single.write(resource, token(1), this::increment),
                single.write(resource, token(2), failing),
                single.fenceOff(resource, 1),
                plain.inTransaction("plain", this::increment),
                plain.inTransaction("plain", failing))) {
            await(call.onErrorComplete(e -> e instanceof StaleTokenException || e instanceof ArithmeticException));
            assertThatResult(settings).isEqualTo(before);
        }
        assertThat(quantity()).isEqualTo(2);
    }

    @Test
    @DisplayName("E13: a guarded transaction has the timeouts of the options")
    void limitsItsTransaction() {
        await(guard.advance(resource, token(1)));
        Function<Connection, Mono<String>> timeouts =
                connection -> value(connection, "SELECT CONCAT(@@wait_timeout, ' ', @@innodb_lock_wait_timeout)");
        assertThatResult(guard.write(resource, token(1), timeouts)).isEqualTo("30 5");
        assertThatResult(new MySqlConnections(pool, guard.options()).inTransaction("plain", timeouts))
                .isEqualTo("30 5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK", "START TRANSACTION", "CREATE TABLE IF NOT EXISTS other (id INT)"})
    @DisplayName("E5: nothing commits after the work has ended the checked transaction")
    void commitsOnlyTheCheckedTransaction(String end) {
        await(guard.advance(resource, token(1)));
        Function<Connection, Mono<Long>> work =
                connection -> execute(connection, end).then(increment(connection));
        assertFails(guard.write(resource, token(1), work), Kind.PERMANENT, "ended the transaction");
        assertFails(
                new MySqlConnections(pool, guard.options()).inTransaction("plain", work),
                Kind.PERMANENT,
                "ended the transaction");
        assertThat(quantity()).isZero();
    }

    @Test
    @DisplayName("E5: a connection that arrives in a transaction is replaced, and that transaction never commits")
    void replacesAConnectionInATransaction() {
        await(guard.advance(resource, token(1)));
        ConnectionFactory plain = factory(database);
        AtomicInteger created = new AtomicInteger();
        R2dbcFencingGuard unlucky = MySqlFencingGuard.create(new ConnectionFactory() {
            @Override
            public Mono<Connection> create() {
                return Mono.<Connection>from(plain.create())
                        .delayUntil(connection -> created.getAndIncrement() % 2 == 0
                                ? execute(connection, "BEGIN").then(increment(connection))
                                : Mono.empty());
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return plain.getMetadata();
            }
        });
        await(unlucky.advance(resource, token(2)));
        await(unlucky.write(resource, token(2), this::increment));
        await(unlucky.update(resource, token(2), increment(), statement -> statement));
        assertThat(quantity()).isEqualTo(2);
    }

    @Test
    @DisplayName("E9: writeOnce has one effect, even for a later holder, and failed work stores no id")
    void writesOnce() {
        await(guard.advance(resource, token(1)));
        String operation = "€".repeat(512);
        assertThatThrownBy(() -> await(
                        guard.writeOnce(resource, token(1), operation, c -> Mono.error(new ArithmeticException()))))
                .isInstanceOf(ArithmeticException.class);
        assertThatResult(guard.writeOnce(resource, token(1), operation, this::increment))
                .isEqualTo(1L);
        assertThatResult(guard.writeOnce(resource, token(2), operation, this::increment))
                .isNull();
        assertStale(guard.writeOnce(resource, token(1), "another", this::increment), 2);
        assertThat(quantity()).isOne();
    }

    @Test
    @DisplayName("E21: a call that would wait for its enclosing write fails at once")
    void refusesNesting() {
        await(guard.advance(resource, token(1)));
        for (Mono<?> nested : List.of(
                guard.advance(resource, token(1)),
                guard.write(resource, token(1), this::increment),
                guard.update(resource, token(1), increment(), statement -> statement))) {
            assertFails(guard.write(resource, token(1), connection -> nested), Kind.PERMANENT, "wait for itself");
        }
    }

    @Test
    @DisplayName("G11: onErrorContinue turns no rejection into a success")
    void survivesOnErrorContinue() {
        await(guard.advance(resource, token(2)));
        for (Mono<?> stale : List.of(
                guard.advance(resource, token(1)),
                guard.advance(Map.of(resource, token(1))),
                guard.write(resource, token(1), this::increment),
                guard.update(resource, token(1), increment(), statement -> statement))) {
            assertStale(stale.onErrorContinue((e, value) -> {}), 2);
        }
    }

    @Test
    @DisplayName("T4: a cancel stops the running statement, frees the fence, and hits no later statement")
    void cancels() {
        await(guard.advance(resource, token(1)));
        ConnectionPool one = pool(database, 1);
        Disposable write = MySqlFencingGuard.create(one)
                .write(
                        resource,
                        token(1),
                        connection -> increment(connection).then(value(connection, "SELECT SLEEP(600)")))
                .subscribe();
        awaitRunning("SELECT SLEEP(600)", true);

        write.dispose();

        assertThat(value(one, "SELECT SLEEP(0.2)")).isEqualTo("0");
        awaitRunning("SELECT SLEEP(600)", false);
        await(guard.advance(resource, token(2)));
        assertThat(quantity()).isZero();
    }
}
