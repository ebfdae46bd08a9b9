package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** The internals of pgjdbc, the JDBC driver for PostgreSQL. It never reconnects. */
final class PgJdbcInternals implements JdbcDriver {
    private static final ForeignType CONNECTIONS = named("org.postgresql.core.BaseConnection");
    private static final ForeignMember PROCESS_ID = method(CONNECTIONS, "getBackendPID");
    private static final ForeignMember TRANSACTION = method(CONNECTIONS, "getTransactionState");
    private static final ForeignMember EXECUTOR = method(CONNECTIONS, "getQueryExecutor");
    private static final ForeignMember STREAM = field(named("org.postgresql.core.QueryExecutorBase"), "pgStream");
    private static final ForeignMember SOCKET = method(named("org.postgresql.core.PGStream"), "getSocket");

    static boolean isInTransaction(Connection own) throws ReflectiveOperationException {
        return CONNECTIONS.isInstance(own)
                && String.valueOf(TRANSACTION.of(own)).equals("OPEN");
    }

    @Override
    public ForeignType connections() {
        return CONNECTIONS;
    }

    @Override
    public @Nullable Socket socket(Connection own) throws ReflectiveOperationException {
        return (Socket) SOCKET.of(STREAM.of(EXECUTOR.of(own)));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection own) throws ReflectiveOperationException {
        return (Number) PROCESS_ID.of(own);
    }

    @Override
    public boolean keepsSession(Connection own) {
        return true;
    }
}
