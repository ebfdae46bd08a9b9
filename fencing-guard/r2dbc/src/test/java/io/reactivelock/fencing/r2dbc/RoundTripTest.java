package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("full")
@Tag("delayed")
class RoundTripTest extends RoundTripContract<Database> {
    RoundTripTest() {
        super(R2dbcSubject.onPostgres(), new Limits(1, 1, 3, 3, 3));
    }

    @Test
    @DisplayName(
            "R12: a request with one statement needs the three round trips of any transaction, and a restart one more")
    void aRequestAddsNoRoundTrip() {
        TcpProxy proxy = proxy();
        ConnectionPool one = Database.pool(database.sessions(proxy.host(), proxy.port(), Map.of()), 1);
        SqlOnce<Connection> requests =
                new SqlOnce<>(R2dbcPool.runner(one, FencingGuardOptions.defaults()), resource, false);

        for (int limit : List.of(3, 4)) {
            Supplier<Mono<?>> request = () -> requests.serve(
                    Database.resource(),
                    (it, transaction) -> (limit == 3 ? Mono.empty() : transaction.restart(Isolation.SERIALIZABLE))
                            .then(Database.run(it, "SELECT 1"))
                            .thenReturn("response"));
            assertThat(new RoundTrips(proxy).fewest(limit, request)).isEqualTo(limit);
        }
        one.dispose();
    }

    @Test
    void preparesTheCheckOfAWrite() {
        await(guard.advance(resource, first));

        Long prepared = await(guard.write(
                resource,
                first,
                session -> session.number(
                        "SELECT count(*) FROM pg_prepared_statements WHERE statement LIKE '%fencing_guard_check%'")));

        assertThat(prepared).isOne();
    }
}
