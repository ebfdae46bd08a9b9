package io.reactivelock.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.QueryExecutor;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/** The parts of PostgreSQL's driver that JDBC has no method for. */
final class PgJdbc {
    static final boolean IS_PRESENT = isPresent();

    private PgJdbc() {}

    private static boolean isPresent() {
        try {
            return PGConnection.class.isInterface();
        } catch (NoClassDefFoundError absent) {
            return false;
        }
    }

    /** A class of its own, so that the JVM loads it only if the driver is present. */
    static final class Driver {
        private Driver() {}

        static boolean isBehind(Connection connection) throws SQLException {
            return connection.isWrapperFor(PGConnection.class);
        }

        /** Returns a call that interrupts the running statement, also after its socket has been closed. */
        static Threads.Blocking<Void> canceller(Connection connection) throws SQLException {
            QueryExecutor session = connection.unwrap(BaseConnection.class).getQueryExecutor();
            return () -> {
                session.sendQueryCancel();
                return null;
            };
        }

        /** Waits for notifications, and returns the channel and the payload of each. */
        static List<Map.Entry<String, String>> notifications(Connection connection, int millis) throws SQLException {
            PGNotification[] received = connection.unwrap(PGConnection.class).getNotifications(millis);
            return received == null
                    ? List.of()
                    : Arrays.stream(received)
                            .map(each -> Map.entry(each.getName(), each.getParameter()))
                            .toList();
        }

        /** Empties the driver's buffer, so that the next borrower gets none of the backend's notifications. */
        static void dropNotifications(Connection connection) throws SQLException {
            connection.unwrap(PGConnection.class).getNotifications();
        }

        static Optional<String> routine(SQLException report) {
            ServerErrorMessage message = null;
            if (report instanceof PSQLException error) {
                message = error.getServerErrorMessage();
            } else if (report instanceof PSQLWarning warning) {
                message = warning.getServerErrorMessage();
            }
            return Optional.ofNullable(message).map(ServerErrorMessage::getRoutine);
        }
    }
}
