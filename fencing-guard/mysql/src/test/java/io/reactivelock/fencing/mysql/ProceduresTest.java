package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.MySqlProceduresContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;

/** The procedures, scripts and batches of MySQL and MariaDB over R2DBC. Only r2dbc-mariadb can change its session. */
@Tag("full")
class ProceduresTest {
    abstract static class OverR2dbc extends MySqlProceduresContract {
        private final Function<MySqlDatabase, String> plain;

        OverR2dbc(MySqlExtension server, Function<MySqlDatabase, String> plain) {
            super(server::server);
            this.plain = plain;
        }

        @Override
        protected void underLock(
                MySqlDatabase user,
                boolean severalHosts,
                LockClient client,
                LockRequest lock,
                Consumer<Session> program) {
            String url = severalHosts ? mariaDbUrl(user).replace("mariadb:", "mariadb:sequential:") : plain.apply(user);
            FencedShop.of(url).underLock(client, lock, connection -> program.accept(new OnConnection(connection)));
        }
    }

    private static String mariaDbUrl(MySqlDatabase user) {
        return user.r2dbcMariadbUrl() + "&allowMultiQueries=true";
    }

    private record OnConnection(Connection connection) implements MySqlProceduresContract.Session {
        @Override
        public void run(String sql) {
            FencedShop.run(connection, sql);
        }

        @Override
        public void batch(List<String> statements, Consumer<Long> counts) {
            Batch batch = connection.createBatch();
            statements.forEach(batch::add);
            Flux.from(batch.execute())
                    .concatMap(Result::getRowsUpdated)
                    .doOnNext(counts)
                    .blockLast(PATIENCE);
        }
    }

    @Nested
    class OnMariaDb extends OverR2dbc {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(SERVER, ProceduresTest::mariaDbUrl);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OverR2dbc {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(SERVER, MySqlDatabase::r2dbcMysqlUrl);
        }
    }
}
