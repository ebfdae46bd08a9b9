package io.reactivelock.pgguard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardContract;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A handler that stops reading rows because its HTTP client has disconnected. */
@Tag("full")
@ChangesJvm("replaces the loggers")
class AbandonedStreamTest extends GuardContract<Database> {
    private static final VertxFencingMetrics METRICS = new VertxFencingMetrics();

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    AbandonedStreamTest() {
        super(new GuardPair<>(Database.shared(), VertxFencingSubject.onPostgres(METRICS)));
    }

    @AfterAll
    static void closeVertx() {
        METRICS.vertx().close().await();
    }

    @Test
    void closesTheStreamWithoutAWarning() { // E22
        VertxFencingGuard futures = ((VertxFencingSubject) single(database)).guard();
        await(guard.advance(resource, first));
        log.reset();
        Promise<Void> stream = Promise.promise();

        Future<Void> export = futures.write(
                resource,
                first,
                tx -> tx.prepare("SELECT generate_series(1, 100)")
                        .compose(query -> Future.future(work -> query.createStream(10)
                                .exceptionHandler(stream::tryFail)
                                .handler(row -> work.tryFail("disconnected")))));

        assertThatThrownBy(export::await).hasMessage("disconnected");
        assertThatThrownBy(stream.future()::await).isInstanceOf(FencingGuardException.class);
        assertThat(log.getErrContent()).isEmpty();
    }
}
