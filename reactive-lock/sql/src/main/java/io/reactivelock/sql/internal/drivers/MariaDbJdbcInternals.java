package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** The internals of MariaDB's JDBC driver. With several hosts, its client delegates to the client of one of them. */
final class MariaDbJdbcInternals implements JdbcDriver {
    private static final ForeignType CONNECTIONS = named("org.mariadb.jdbc.Connection");
    private static final ForeignMember CLIENT = method(CONNECTIONS, "getClient");
    private static final ForeignMember THREAD_ID = method(CONNECTIONS, "getThreadId");

    private static final ForeignType OF_ONE_HOST = named("org.mariadb.jdbc.client.impl.StandardClient");
    private static final ForeignMember SOCKET = field(OF_ONE_HOST, "socket");
    private static final ForeignType OF_SEVERAL_HOSTS = named("org.mariadb.jdbc.client.impl.MultiPrimaryClient");
    private static final ForeignMember CURRENT = field(OF_SEVERAL_HOSTS, "currentClient");

    private static final ForeignMember ERRORS = method(named("org.mariadb.jdbc.client.Client"), "getExceptionFactory");
    private static final ForeignMember NEW_ERROR =
            method(named("org.mariadb.jdbc.export.ExceptionFactory"), "create", "java.lang.String", "java.lang.String");

    private static final ForeignMember CONTEXT = method(CONNECTIONS, "getContext");
    private static final ForeignMember OPTIONS = method(named("org.mariadb.jdbc.client.Context"), "getConf");
    private static final ForeignMember REPLAYS = method(named("org.mariadb.jdbc.Configuration"), "transactionReplay");

    @Override
    public ForeignType connections() {
        return CONNECTIONS;
    }

    @Override
    public @Nullable Socket socket(Connection own) throws ReflectiveOperationException {
        Object client = CLIENT.of(own);
        return (Socket) SOCKET.of(hasSeveralHosts(client) ? CURRENT.of(client) : client);
    }

    private static boolean hasSeveralHosts(@Nullable Object client) {
        return client != null && OF_SEVERAL_HOSTS.isInstance(client);
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection own) throws ReflectiveOperationException {
        return (Number) THREAD_ID.of(own);
    }

    @Override
    public boolean keepsSession(Connection own) throws ReflectiveOperationException {
        Object client = CLIENT.of(own);
        return !hasSeveralHosts(client) && SOCKET.of(client) != null;
    }

    /**
     * An abort would only return the connection to the pool inside the driver. The driver notifies that pool whenever it
     * creates the exception for a lost connection.
     */
    @Override
    public void reportAsBroken(Connection own) throws ReflectiveOperationException {
        NEW_ERROR.call(ERRORS.of(CLIENT.of(own)), "the connection is given up", "08000");
    }

    /** Tells whether the driver runs an open transaction again after a lost connection. */
    static boolean replaysTransactions(Connection own) throws ReflectiveOperationException {
        return Boolean.TRUE.equals(REPLAYS.of(OPTIONS.of(CONTEXT.of(own))));
    }
}
