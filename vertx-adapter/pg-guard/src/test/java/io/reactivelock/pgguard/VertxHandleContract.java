package io.reactivelock.pgguard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.HandleContract;
import io.reactivelock.fencing.r2dbc.ProxyHints;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.sqlclient.PreparedStatement;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import io.vertx.sqlclient.impl.SqlClientInternal;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The Vert.x client's queries, prepared statements, cursors and streams, which are also usable only until the work
 * ends.
 */
abstract class VertxHandleContract<D extends GuardDatabase> extends HandleContract<D> {
    private static final String THREE_ROWS = "SELECT 1 UNION SELECT 2 UNION SELECT 3";

    private final VertxFencingGuard future = ((VertxFencingSubject) single(database)).guard();
    private final String insert = database.sql("INSERT INTO log (resource) VALUES ($1)");

    VertxHandleContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void everyObjectThatCanSendEndsWithTheWork() { // E22
        Tuple values = Tuple.of(resource);
        SqlConnection kept = write(Future::succeededFuture);
        PreparedStatement prepared = write(tx -> tx.prepare(insert));
        Future<?> mapped = write(
                        tx -> Future.succeededFuture(tx.preparedQuery(insert).mapping(row -> 1)))
                .execute(values);

        for (Future<?> late : List.of(
                mapped,
                kept.prepare(insert),
                kept.preparedQuery(insert).executeBatch(List.of(values)),
                prepared.query().execute(values),
                prepared.cursor(values).read(1),
                prepared.createStream(1, values).collect(Collectors.counting()))) {
            assertRefused(late);
        }
        prepared.close().await();
        assertThat(written()).isZero();
    }

    @Test
    void aStreamReadsAllItsRowsInTheWork() {
        long rows = write(tx -> tx.prepare(THREE_ROWS)
                .compose(prepared -> prepared.createStream(100).collect(Collectors.counting())));

        assertThat(rows).isEqualTo(3);
    }

    @Test
    void theEndOfTheWorkClosesAPausedStream() { // E22
        Promise<Void> stream = Promise.promise();

        write(tx -> tx.preparedQuery(insert)
                .execute(Tuple.of(resource))
                .compose(done -> tx.prepare(THREE_ROWS))
                .map(prepared -> prepared.createStream(1)
                        .pause()
                        .endHandler(stream::complete)
                        .exceptionHandler(stream::fail)
                        .handler(row -> {})));

        assertRefused(stream.future());
        assertThat(written()).isOne();
    }

    @Test
    void templatesFindTheDriverOfTheConnection() {
        Object driver = write(tx -> Future.succeededFuture(((SqlClientInternal) tx).driver()));

        assertThat(driver.getClass().getSimpleName()).isIn("PgDriver", "MySQLDriver");
    }

    @Test
    void aCallFromAnotherThreadEndsOnAnEventLoop() {
        Future<Void> ended = future.advance(resource, first);
        ended.await();

        assertThat(ended.map(done -> Context.isOnEventLoopThread()).await()).isTrue();
    }

    @Test
    void nativeImageHintsListEveryProxy() throws IOException {
        List<Object> handles = write(tx -> tx.prepare(THREE_ROWS)
                .map(prepared -> List.of(tx, tx.query(THREE_ROWS), prepared, prepared.query(), prepared.cursor())));

        ProxyHints.assertNamed("vertx-adapter-pg-guard", handles);
    }

    private <T> T write(Function<SqlConnection, Future<T>> work) {
        return future.write(resource, first, work).await();
    }

    private static void assertRefused(Future<?> late) {
        assertThatThrownBy(late::await)
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("the work has ended");
    }
}
