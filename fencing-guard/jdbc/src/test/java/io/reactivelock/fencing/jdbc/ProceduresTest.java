package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.MySqlProceduresContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The procedures, scripts and batches of MySQL and MariaDB over JDBC. */
@Tag("full")
class ProceduresTest {
    abstract static class OverJdbc extends MySqlProceduresContract {
        private final String plain;
        private final String balancing;

        OverJdbc(MySqlExtension server, String plain, String balancing) {
            super(server::server);
            this.plain = plain;
            this.balancing = balancing;
        }

        @Override
        protected void underLock(
                MySqlDatabase user,
                boolean severalHosts,
                LockClient client,
                LockRequest lock,
                Consumer<Session> program) {
            String url = user.jdbcUrl().replace("jdbc:mariadb:", severalHosts ? balancing : plain);
            DataSource fenced = JdbcFencingGuard.create(
                            new DriverManagerDataSource(url + "&allowMultiQueries=true&sslMode=DISABLED"),
                            FencingGuardOptions.defaults().replyTimeout(PATIENCE))
                    .dataSource();
            BlockingLockClient.create(client).runWithLock(lock, lease -> {
                try (Connection connection = fenced.getConnection()) {
                    program.accept(new OnConnection(connection));
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
        }
    }

    private record OnConnection(Connection connection) implements MySqlProceduresContract.Session {
        @Override
        public void run(String sql) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void batch(List<String> statements, Consumer<Long> counts) {
            try (Statement statement = connection.createStatement()) {
                for (String sql : statements) {
                    statement.addBatch(sql);
                }
                report(statement.executeBatch(), counts);
            } catch (SQLException e) {
                if (e instanceof BatchUpdateException batch) {
                    report(batch.getUpdateCounts(), counts);
                }
                throw new IllegalStateException(e);
            }
        }

        private static void report(int[] all, Consumer<Long> counts) {
            Arrays.stream(all)
                    .filter(count -> count != Statement.EXECUTE_FAILED)
                    .asLongStream()
                    .forEach(counts::accept);
        }
    }

    @Nested
    class OnMariaDb extends OverJdbc {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(SERVER, "jdbc:mariadb:", "jdbc:mariadb:sequential:");
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OverJdbc {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(SERVER, "jdbc:mysql:", "jdbc:mysql:loadbalance:");
        }
    }
}
