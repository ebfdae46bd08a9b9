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
 * Reads the socket, session id and options of MariaDB Connector/J 3.5 to 4 by reflection, for {@link JdbcDrivers}. With a
 * multi-host URL, the connection's client delegates to the client of the current host. Stateless.
 */
final class MariaDbJdbcInternals implements JdbcDriver {
    private static final ForeignType CONNECTION_TYPE = named("org.mariadb.jdbc.Connection");
    private static final ForeignMember CLIENT = method(CONNECTION_TYPE, "getClient");
    private static final ForeignMember THREAD_ID = method(CONNECTION_TYPE, "getThreadId");

    private static final ForeignType SINGLE_HOST_CLIENT = named("org.mariadb.jdbc.client.impl.StandardClient");
    private static final ForeignMember SOCKET = field(SINGLE_HOST_CLIENT, "socket");
    private static final ForeignType MULTI_HOST_CLIENT = named("org.mariadb.jdbc.client.impl.MultiPrimaryClient");
    private static final ForeignMember CURRENT = field(MULTI_HOST_CLIENT, "currentClient");

    private static final ForeignMember EXCEPTION_FACTORY =
            method(named("org.mariadb.jdbc.client.Client"), "getExceptionFactory");
    private static final ForeignMember CREATE_EXCEPTION =
            method(named("org.mariadb.jdbc.export.ExceptionFactory"), "create", "java.lang.String", "java.lang.String");

    private static final ForeignMember CONTEXT = method(CONNECTION_TYPE, "getContext");
    private static final ForeignMember OPTIONS = method(named("org.mariadb.jdbc.client.Context"), "getConf");
    private static final ForeignMember REPLAYS = method(named("org.mariadb.jdbc.Configuration"), "transactionReplay");

    private static final ForeignMember STATUS = method(named("org.mariadb.jdbc.client.Context"), "getServerStatus");
    private static final int IN_TRANSACTION = 1;

    static boolean isDriverOf(Connection connection) {
        return CONNECTION_TYPE.isInstance(connection);
    }

    @Override
    public ForeignType connectionType() {
        return CONNECTION_TYPE;
    }

    @Override
    public boolean reportsTransaction(Connection connection) throws ReflectiveOperationException {
        return STATUS.of(CONTEXT.of(connection)) instanceof Integer status && (status & IN_TRANSACTION) != 0;
    }

    @Override
    public @Nullable Socket socket(Connection connection) throws ReflectiveOperationException {
        Object client = CLIENT.of(connection);
        return (Socket) SOCKET.of(isMultiHost(client) ? CURRENT.of(client) : client);
    }

    private static boolean isMultiHost(@Nullable Object client) {
        return client != null && MULTI_HOST_CLIENT.isInstance(client);
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        return (Number) THREAD_ID.of(connection);
    }

    /** Returns true for a single-host client. Reading its socket makes an unknown type of client throw instead. */
    @Override
    public boolean keepsSession(Connection connection) throws ReflectiveOperationException {
        Object client = CLIENT.of(connection);
        return !isMultiHost(client) && SOCKET.of(client) != null;
    }

    /**
     * Makes {@code MariaDbPoolDataSource} evict the connection. In version 3.5.6, {@code abort} only returns it to that
     * pool. The driver notifies the pool whenever it creates a connection exception, so this method creates one and
     * drops it.
     */
    @Override
    public void reportAsBroken(Connection connection) throws ReflectiveOperationException {
        CREATE_EXCEPTION.call(EXCEPTION_FACTORY.of(CLIENT.of(connection)), "the connection is given up", "08000");
    }

    /** Returns whether the driver runs an open transaction again after a lost connection. */
    static boolean replaysTransactions(Connection connection) throws ReflectiveOperationException {
        return Boolean.TRUE.equals(REPLAYS.of(OPTIONS.of(CONTEXT.of(connection))));
    }
}
