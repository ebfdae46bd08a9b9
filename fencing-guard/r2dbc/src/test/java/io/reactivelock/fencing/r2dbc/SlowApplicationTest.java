package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Work that keeps the server waiting. To the server, it looks like a dead connection. */
@Tag("nightly")
class SlowApplicationTest {
    private static final Duration PAUSE =
            SilenceContract.SHORT_LIMIT.silenceLimit().plusSeconds(4);

    /** The rows do not fit into the buffers of the driver and the operating system. */
    private static final String MANY = "SELECT repeat('x', 10000) FROM generate_series(1, 3000)";

    private final Database database = Database.shared();
    private final ConnectionFactory sessions = database.sessions(database.host(), database.port(), Map.of());

    @Test
    void aReaderThatWantsNoRowsKeepsItsConnectionBeyondTheLimit() { // G13
        Mono<Long> rows = write(
                SilenceContract.SHORT_LIMIT,
                connection -> results(connection)
                        .concatMap(result -> result.map(row -> 1))
                        .index()
                        .concatMap(row -> row.getT1() == 0 ? Mono.delay(PAUSE) : Mono.just(1), 1)
                        .count());

        assertThat(rows.block(PATIENCE)).isEqualTo(3000);
    }

    @Test
    void otherSlowWorkKeepsItsConnectionWithinTheLimit() { // G13
        List<Function<Connection, Flux<?>>> works = List.of(
                connection -> results(connection).delayElements(PAUSE).concatMap(result -> result.map(row -> 1)),
                connection -> Flux.from(connection.createStatement("SELECT 1").execute())
                        .concatMap(result -> result.filter(Result.RowSegment.class::isInstance)
                                .flatMap(segment -> Mono.delay(PAUSE))),
                connection -> Flux.from(((PostgresqlConnection) connection)
                        .copyIn("COPY log (resource) FROM STDIN")
                        .from(Mono.delay(PAUSE).map(late -> Unpooled.copiedBuffer("late\n", StandardCharsets.UTF_8)))
                        .build()));

        List<Long> counts = Flux.fromIterable(works)
                .flatMapSequential(work -> write(GuardContract.PATIENT, work.andThen(Flux::count)))
                .collectList()
                .block(PATIENCE);

        assertThat(counts).containsExactly(3000L, 1L, 1L);
    }

    private static Flux<? extends Result> results(Connection connection) {
        return Flux.from(connection.createStatement(MANY).execute());
    }

    private Mono<Long> write(FencingGuardOptions options, Function<Connection, ? extends Publisher<Long>> work) {
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(sessions, options);
        String resource = Database.resource();
        FencingToken token = Database.token(1);
        return guard.advance(resource, token).then(guard.write(resource, token, work));
    }
}
