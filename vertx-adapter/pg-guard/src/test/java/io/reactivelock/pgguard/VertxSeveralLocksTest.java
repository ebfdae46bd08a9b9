package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.pgguard.VertxFencingSubject.future;
import static io.reactivelock.pgguard.VertxFencingSubject.mono;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.GuardSubject;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.SeveralLocksContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@Tag("full")
class VertxSeveralLocksTest {
    private static final VertxFencingMetrics METRICS = new VertxFencingMetrics();

    @AfterAll
    static void close() {
        METRICS.vertx().close().await();
    }

    @Nested
    class OnPostgres extends OnVertx {
        @Override
        GuardSubject openSubject() {
            return open(Database.shared().another(), VertxFencingSubject.onPostgres(METRICS));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMariaDb extends OnVertx {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        GuardSubject openSubject() {
            return open(
                    MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl),
                    VertxFencingSubject.onMySql(METRICS));
        }
    }

    abstract static class OnVertx extends SeveralLocksContract {
        private VertxFencingSubject subject;

        abstract GuardSubject openSubject();

        static <D extends GuardDatabase> GuardSubject open(D database, GuardSubject.Driver<D> driver) {
            return driver.open(database, database.host(), database.port(), 4, Map.of());
        }

        @BeforeAll
        void openTheGuard() {
            subject = (VertxFencingSubject) openSubject().with(PATIENT);
        }

        @AfterAll
        void closeThePool() {
            subject.close().block(PATIENCE);
        }

        @Override
        protected Mono<String> lockAllAndWrite(
                LockClient locks, List<LockRequest> requests, Function<Transaction, Mono<String>> work) {
            Future<String> call = subject.guard()
                    .lockAllAndWrite(
                            VertxLockClient.create(METRICS.vertx(), locks),
                            requests,
                            connection -> future(work.apply(on(connection))));
            return mono(() -> call);
        }

        private static Transaction on(SqlConnection connection) {
            return sql -> mono(() -> connection.query(sql).execute())
                    .flatMapIterable(rows -> rows)
                    .map(row -> String.valueOf(row.getValue(row.size() - 1)))
                    .singleOrEmpty();
        }

        @Override
        protected Mono<Void> advance(String resource, FencingToken token) {
            return subject.advance(resource, token);
        }

        @Override
        protected long number(String query) {
            return subject.database().number(query);
        }

        @Override
        protected boolean isPostgres() {
            return subject.database() instanceof Database;
        }
    }
}
