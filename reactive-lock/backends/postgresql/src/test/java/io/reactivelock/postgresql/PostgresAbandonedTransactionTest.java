package io.reactivelock.postgresql;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpProxy;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@Tag("full")
class PostgresAbandonedTransactionTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    /** A pool takes a connection back with an open transaction if its user cancelled while a BEGIN was in flight. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("a grant is committed even if its connection had another user's transaction open")
    void commitsAGrantOnAConnectionWithAnOpenTransaction(boolean answeredBefore) {
        try (PostgresFixture fixture = new PostgresFixture(POSTGRES.server());
                TcpProxy proxy =
                        TcpProxy.to(POSTGRES.server().host(), POSTGRES.server().port())) {
            ConnectionPool pool = PostgresFixture.pool(fixture.factory(proxy.host(), proxy.port(), Map.of()), 1);
            PostgresLockBackend backend = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
            Connection abandoned = get(pool.create());
            proxy.holdReplies();
            Mono.from(abandoned.beginTransaction()).subscribe().dispose();
            Mono.from(abandoned.close()).block(PATIENCE);
            if (answeredBefore) {
                proxy.releaseReplies();
                waitUntil(
                        "the transaction is open",
                        () -> fixture.query("SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'"
                                        + " AND application_name = '" + fixture.schema + "'")
                                .equals("1"));
            }

            Mono<AttemptResult> attempt =
                    untilAnswered(backend.tryAcquire(command("a", holder()))).cache();
            attempt.subscribe(result -> {}, failed -> {});
            proxy.releaseReplies();

            assertThat(get(attempt)).isInstanceOf(AttemptResult.Granted.class);
            assertThat(fixture.query("SELECT count(*) FROM reactive_lock WHERE name = 'a'"))
                    .isEqualTo("1");
            backend.close().block(PATIENCE);
            pool.close().block(PATIENCE);
        }
    }
}
