package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static io.reactivelock.fencing.r2dbc.Database.resource;
import static io.reactivelock.fencing.r2dbc.Database.token;
import static io.reactivelock.fencing.r2dbc.GuardContract.assertKind;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class StandbyTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final String resource = resource();
    private final FencingToken token = token(33);

    @Test
    void aHotStandbyAnswersNothing() { // E18
        try (PostgresServer primary = PostgresServer.start()) {
            Database database = Database.create(primary);
            R2dbcFencingGuard.create(database.factory())
                    .advance(resource, token)
                    .block(PATIENCE);
            try (PostgresCopy standby = PostgresCopy.standby(primary)) {
                Connection reading = Objects.requireNonNull(
                        Mono.from(database.factory("127.0.0.1", standby.port()).create())
                                .block(PATIENCE));
                assertThat(Database.query(reading, "SELECT pg_is_in_recovery()::int::bigint")
                                .blockLast(PATIENCE))
                        .isEqualTo(1);
                assertThat(Database.query(reading, "SELECT token FROM fencing_guard WHERE resource <> ''")
                                .blockLast(PATIENCE))
                        .isEqualTo(33);

                refusesAll(R2dbcFencingGuard.create(database.factory("127.0.0.1", standby.port())), reading);
                try (TcpProxy endpoint = TcpProxy.to("127.0.0.1", standby.port())) {
                    ConnectionPool pool = Database.pool(database.factory(endpoint.host(), endpoint.port()), 1);
                    refusesAll(pool);
                    endpoint.moveTo(primary.host(), primary.port()); // G10
                    assertThat(TransactionLock.create(pool)
                                    .withLock(resource, it -> Mono.just("held"))
                                    .block(PATIENCE))
                            .isEqualTo("held");
                    pool.close().block(PATIENCE);
                }
            }
        }
    }

    /** An advisory lock can be had on a standby, where it holds nobody off. */
    private void refusesAll(ConnectionFactory standby) {
        refusesAll(
                Kind.TRANSIENT,
                Flux.just(
                        TransactionLock.create(standby).withLock(resource, it -> Mono.empty()),
                        TransactionLock.create(standby).tryWithLock(List.of(resource), it -> Mono.empty()),
                        Once.create(standby, "standby").run(resource, it -> Mono.empty())));
    }

    /** Also of the holder of the highest token, who would pass on the primary. */
    private void refusesAll(R2dbcFencingGuard guard, Connection connection) {
        refusesAll(
                Kind.TRANSIENT,
                Flux.just(
                        guard.advance(resource, token),
                        guard.fenceOff(resource, 33),
                        guard.fenceOff("without a fence", 33),
                        guard.highestToken(resource),
                        guard.highestToken("without a fence"),
                        guard.write(resource, token, it -> Mono.empty()),
                        guard.update(resource, token, "DELETE FROM log WHERE false", it -> it)));
        refusesAll(
                Kind.PERMANENT,
                Flux.just(Mono.from(connection.beginTransaction()).then(guard.check(connection, resource, token))));
        Database.close(connection);
    }

    private static void refusesAll(Kind kind, Flux<? extends Mono<?>> calls) {
        calls.concatMap(call -> call.then(Mono.<Void>error(new AssertionError("passed")))
                        .onErrorResume(e -> {
                            assertKind(e, kind);
                            assertThat(e).hasMessageContaining("not the primary");
                            return Mono.empty();
                        }))
                .then()
                .block(PATIENCE);
    }
}
