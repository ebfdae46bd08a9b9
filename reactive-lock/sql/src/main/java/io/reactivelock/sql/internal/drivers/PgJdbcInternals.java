package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * Reads the socket, backend process id and transaction state of pgjdbc 42.7, the PostgreSQL JDBC driver, by reflection.
 * {@link JdbcDrivers} calls it from any thread. This driver never reconnects, so a connection keeps its session.
 */
final class PgJdbcInternals implements JdbcDriver {
    private static final ForeignType CONNECTION_TYPE = named("org.postgresql.core.BaseConnection");
    private static final ForeignMember PROCESS_ID = method(CONNECTION_TYPE, "getBackendPID");
    private static final ForeignMember TRANSACTION = method(CONNECTION_TYPE, "getTransactionState");
    private static final ForeignMember EXECUTOR = method(CONNECTION_TYPE, "getQueryExecutor");
    private static final ForeignMember STREAM = field(named("org.postgresql.core.QueryExecutorBase"), "pgStream");
    private static final ForeignMember SOCKET = method(named("org.postgresql.core.PGStream"), "getSocket");

    /** Returns whether a transaction is open and has not failed. Returns false for another driver's connection. */
    static boolean isInTransaction(Connection connection) throws ReflectiveOperationException {
        return CONNECTION_TYPE.isInstance(connection)
                && String.valueOf(TRANSACTION.of(connection)).equals("OPEN");
    }

    @Override
    public ForeignType connectionType() {
        return CONNECTION_TYPE;
    }

    @Override
    public boolean reportsTransaction(Connection connection) throws ReflectiveOperationException {
        return !String.valueOf(TRANSACTION.of(connection)).equals("IDLE");
    }

    @Override
    public @Nullable Socket socket(Connection connection) throws ReflectiveOperationException {
        return (Socket) SOCKET.of(STREAM.of(EXECUTOR.of(connection)));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        return (Number) PROCESS_ID.of(connection);
    }

    @Override
    public boolean keepsSession(Connection connection) {
        return true;
    }
}
