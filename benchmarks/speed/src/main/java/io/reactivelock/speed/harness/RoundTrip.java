package io.reactivelock.speed.harness;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import java.util.Objects;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The time of a query that does no work. A proxy's timer is not exact, so its real delay must be measured. */
public final class RoundTrip {
    private static final int WARM_UP = 2_000;
    private static final int TIMED = 1_000;

    private RoundTrip() {}

    /** Returns the median time of {@code SELECT 1} in milliseconds. */
    public static double millis(String url) {
        return Ratios.median(Objects.requireNonNull(Flux.usingWhen(
                        ConnectionFactories.get(url).create(),
                        connection -> Flux.range(0, WARM_UP + TIMED).concatMap(i -> time(connection)),
                        Connection::close)
                .skip(WARM_UP)
                .collectList()
                .block()));
    }

    private static Mono<Double> time(Connection connection) {
        long begun = System.nanoTime();
        return Flux.from(connection.createStatement("SELECT 1").execute())
                .concatMap(result -> result.getRowsUpdated())
                .then(Mono.fromSupplier(() -> (System.nanoTime() - begun) / 1e6));
    }
}
