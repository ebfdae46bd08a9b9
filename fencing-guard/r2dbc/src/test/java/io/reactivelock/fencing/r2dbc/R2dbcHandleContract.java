package io.reactivelock.fencing.r2dbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.postgresql.api.PostgresqlResult;
import io.r2dbc.postgresql.api.PostgresqlStatement;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** R2DBC statements, batches and results, which are also usable only until the work ends. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class R2dbcHandleContract<D extends GuardDatabase> extends HandleContract<D> {
    final R2dbcFencingGuard r2dbc = ((R2dbcSubject) single(database)).guard();
    final String insert = database.sql("INSERT INTO log (resource) VALUES ($1)");

    protected R2dbcHandleContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void aStatementIsAdmittedWhenItIsSubscribedAndNotWhenItIsBuilt() { // E22
        List<Publisher<? extends Result>> built = write(tx -> Mono.just(List.of(
                tx.createStatement(insert).bind(0, resource).execute(),
                tx.createBatch()
                        .add("INSERT INTO log (resource) VALUES ('" + resource + "')")
                        .execute())));

        built.forEach(late -> assertFails(rows(late), Kind.PERMANENT, "the work has ended"));
        assertThat(written()).isZero();
    }

    @Test
    void aResultThatIsReadAfterTheWorkSendsNothing() { // E22
        Result unread = write(tx -> tx.createStatement(insert).bind(0, resource).execute());
        long committed = written();

        assertFails(Mono.from(unread.getRowsUpdated()), Kind.PERMANENT, "the work has ended");
        assertThat(written()).isEqualTo(committed);
    }

    @Test
    void aResultOfACancelledSeriesKeepsItsBinding() { // E22
        String numbered = database.sql("INSERT INTO log (resource, seq) VALUES ($1, $2)");

        Long rows = write(tx -> Mono.from(tx.createStatement(numbered)
                        .bind(0, resource)
                        .bind(1, 1L)
                        .add()
                        .bind(0, resource)
                        .bind(1, 2L)
                        .execute())
                .flatMap(result -> Mono.delay(Duration.ofMillis(1)).then(Mono.from(result.getRowsUpdated()))));

        assertThat(rows).isEqualTo(1);
        assertThat(written()).isBetween(1L, 2L);
    }

    @Test
    void workThatDropsTheRefusalOfARollbackDoesNotCommit() { // E22
        Mono<Void> result = r2dbc.write(
                resource,
                first,
                tx -> rows(tx.createStatement(insert).bind(0, resource).execute())
                        .then(Mono.from(tx.rollbackTransaction()).onErrorComplete()));

        assertFails(result, Kind.PERMANENT, "rollbackTransaction()");
        assertThat(written()).isZero();
    }

    @Test
    void aLargeResultThatArrivesAfterItsCancelDoesNotStallTheCommit() { // E22, G7
        String digits = "(SELECT 0 AS n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5)";
        // Both statements go as text, because r2dbc-mariadb confuses the replies when the server prepares two at once.
        String large = "/*text*/SELECT a.n FROM %1$s a, %1$s b, %1$s c, %1$s d, %1$s e".formatted(digits);

        long inserted = write(tx -> {
            Flux.from(tx.createStatement(large).execute())
                    .flatMap(result -> result.map(row -> 1))
                    .subscribe()
                    .dispose();
            return rows(
                    tx.createStatement("/*text*/" + insert).bind(0, resource).execute());
        });

        assertThat(inserted).isOne();
        assertThat(written()).isOne();
    }

    @Test
    void nativeImageHintsListEveryProxy() throws IOException {
        List<Object> handles =
                write(tx -> Flux.from(tx.createStatement("SELECT 1").execute())
                        .flatMap(result -> Flux.from(result.map(row -> 1))
                                .then(Mono.just(List.of(
                                        tx,
                                        ((Wrapped<?>) tx).unwrap(),
                                        tx.createBatch(),
                                        tx.createStatement("SELECT 1"),
                                        result)))));

        ProxyHints.assertNamed("fencing-guard", handles);
    }

    final <T> T write(Function<Connection, Publisher<? extends T>> work) {
        return Objects.requireNonNull(await(r2dbc.<T>write(resource, first, work)));
    }

    private static Mono<Long> rows(Publisher<? extends Result> results) {
        return Flux.from(results).flatMap(Result::getRowsUpdated).reduce(0L, Long::sum);
    }

    /** Adds the tests of r2dbc-postgresql. */
    public abstract static class OnPostgres extends R2dbcHandleContract<Database> {
        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Test
        void driverInterfacesAreUsableUntilTheWorkEnds() { // E22
            PostgresqlConnection kept = write(tx -> {
                PostgresqlConnection driver = (PostgresqlConnection) ((Wrapped<?>) tx).unwrap();
                PostgresqlStatement statement = (PostgresqlStatement) tx.createStatement(insert);
                return statement
                        .bind(0, resource)
                        .execute()
                        .flatMap(PostgresqlResult::getRowsUpdated)
                        .then(copy(driver))
                        .thenReturn(driver);
            });

            assertFails(copy(kept), Kind.PERMANENT, "the work has ended");
            assertThat(written()).isEqualTo(2);
        }

        @Test
        void commitsNoTransactionThatAnUnwrappedConnectionHasChained() throws ClassNotFoundException { // E5
            Class<?> driver = Class.forName("io.r2dbc.postgresql.PostgresqlConnection");

            Mono<Long> call = r2dbc.write(resource, first, tx -> {
                Connection bare = (Connection) Objects.requireNonNull(((Wrapped<?>) tx).unwrap(driver));
                return rows(bare.createStatement("ROLLBACK AND CHAIN").execute())
                        .then(rows(tx.createStatement(insert).bind(0, resource).execute()));
            });

            assertFails(call, Kind.PERMANENT, "ended the transaction");

            assertThat(written()).isZero();
        }

        private Mono<Long> copy(PostgresqlConnection driver) {
            return driver.copyIn("COPY log (resource) FROM STDIN")
                    .from(Mono.fromSupplier(() -> Unpooled.wrappedBuffer(resource.getBytes(UTF_8))))
                    .build();
        }

        @Test
        void aNoticeWithTheStateOfAnErrorFailsNoWrite() { // E9
            String truncated = "INSERT INTO log AS " + "x".repeat(70) + " (resource) VALUES ($1)";

            assertThat(await(guard.update(resource, first, truncated, resource)))
                    .isOne();
        }
    }
}
