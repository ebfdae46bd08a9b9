package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;

/** Faults of a MariaDB or MySQL server. */
final class MySqlFaults {
    private static final int MAX_STALL_MILLIS = 700;
    private static final int UNKNOWN_SESSION = 1094;

    private final MySqlServer server;
    private final MySqlDatabase workers;
    private final MySqlDatabase root;
    private final ExclusiveTarget exclusive = new ExclusiveTarget("the SQL server");

    private MySqlFaults(MySqlServer server, MySqlDatabase workers) {
        this.server = server;
        this.workers = workers;
        this.root = server.rootIn(workers);
    }

    static List<Fault> of(MySqlServer server, MySqlDatabase workers) {
        MySqlFaults faults = new MySqlFaults(server, workers);
        return List.of(
                FunctionFault.of("mysql kill -9", faults::killed),
                FunctionFault.of("mysql SIGSTOP", faults::stopped),
                FunctionFault.of("mysql read_only", faults::readOnly),
                FunctionFault.of("mysql KILL CONNECTION", random -> faults.signal(random, "CONNECTION", "")),
                FunctionFault.of(
                        "mysql KILL QUERY", random -> faults.signal(random, "QUERY", " AND command <> 'Sleep'")),
                FunctionFault.of("mysql connection-pool starvation", faults::starved));
    }

    /** The login fills MySQL's cache of passwords, which r2dbc-mysql needs without TLS. */
    private Mono<Void> killed(RandomGenerator random) {
        return exclusive.exclusively(RedisNodes.blocking(() -> {
            server.restart();
            workers.execute();
        }));
    }

    private Mono<Void> stopped(RandomGenerator random) {
        Duration time = FunctionFault.between(random, 50, MAX_STALL_MILLIS);
        return exclusive.exclusively(
                Mono.defer(() -> ProcessSignals.stop(time, server.pid().orElseThrow())));
    }

    /** Refuses writes and commits, as a server does before a planned failover. */
    private Mono<Void> readOnly(RandomGenerator random) {
        String sleep = sleep(FunctionFault.between(random, 50, MAX_STALL_MILLIS));
        return exclusive.exclusively(RedisNodes.blocking(() -> root.execute(
                "SET lock_wait_timeout = 1", "SET GLOBAL read_only = ON", sleep, "SET GLOBAL read_only = OFF")));
    }

    /** Kills some of the workers' sessions or statements, or all. */
    private Mono<Void> signal(RandomGenerator random, String target, String condition) {
        String share = random.nextInt(4) == 0 ? "1" : "0.4";
        String sql = "SELECT id FROM information_schema.processlist WHERE user = '%s'%s AND RAND() < %s"
                .formatted(workers.username(), condition, share);
        // This fault is exclusive, because a restarted server gives the same ids to other sessions.
        return exclusive.exclusively(RedisNodes.blocking(() -> {
            List<String> sessions = root.execute(sql);
            int hits = 0;
            try (Connection connection = root.connect();
                    Statement statement = connection.createStatement()) {
                for (String session : sessions) {
                    hits += kill(statement, target, session) ? 1 : 0;
                }
            } catch (SQLException e) {
                throw new IllegalStateException("could not send KILL " + target, e);
            }
            if (hits == 0) {
                throw new NotInjectedException("no such session is open");
            }
        }));
    }

    private static boolean kill(Statement statement, String target, String session) throws SQLException {
        try {
            statement.execute("KILL " + target + " " + session);
            return true;
        } catch (SQLException e) {
            if (e.getErrorCode() == UNKNOWN_SESSION) {
                return false;
            }
            throw e;
        }
    }

    /** Every guarded write waits for its fence, and keeps its connection, until the pools have none left. */
    private Mono<Void> starved(RandomGenerator random) {
        String sleep = sleep(FunctionFault.between(random, 100, 1_500));
        return RedisNodes.blocking(
                () -> root.execute("SET lock_wait_timeout = 1", "LOCK TABLES fencing_guard WRITE", sleep));
    }

    private static String sleep(Duration time) {
        return "DO SLEEP(" + time.toMillis() + " / 1000)";
    }
}
