package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * Reads the socket, session id and reconnect options of MySQL Connector/J 8.4 to 26.10 by reflection, for
 * {@link JdbcDrivers}. Stateless.
 *
 * <p>With a multi-host URL, the driver hides the physical {@code ConnectionImpl} behind a dynamic proxy. A pool that
 * unwraps this proxy holds a {@code MultiHostMySQLConnection} instead, so each method accepts all three forms.
 */
final class ConnectorJInternals implements JdbcDriver {
    private static final ForeignType CONNECTION_TYPE = named("com.mysql.cj.jdbc.JdbcConnection");

    private static final ForeignType MULTI_HOST_TYPE = named("com.mysql.cj.jdbc.ha.MultiHostMySQLConnection");
    private static final ForeignMember FAILOVER_PROXY = method(MULTI_HOST_TYPE, "getThisAsProxy");
    private static final ForeignMember CURRENT =
            field(named("com.mysql.cj.jdbc.ha.MultiHostConnectionProxy"), "currentConnection");

    private static final ForeignType PHYSICAL_TYPE = named("com.mysql.cj.jdbc.ConnectionImpl");
    private static final ForeignMember ID = method(PHYSICAL_TYPE, "getId");
    private static final ForeignMember HAS_PROXY = method(PHYSICAL_TYPE, "isProxySet");
    private static final ForeignMember AUTO_RECONNECT = field(PHYSICAL_TYPE, "autoReconnect");
    private static final ForeignMember AUTO_RECONNECT_FOR_POOLS = field(PHYSICAL_TYPE, "autoReconnectForPools");
    private static final ForeignMember VALUE = field(named("com.mysql.cj.conf.AbstractRuntimeProperty"), "value");

    private static final ForeignMember SESSION = field(PHYSICAL_TYPE, "session");
    private static final ForeignMember PROTOCOL = field(named("com.mysql.cj.CoreSession"), "protocol");
    private static final ForeignMember TRANSPORT =
            field(named("com.mysql.cj.protocol.AbstractProtocol"), "socketConnection");
    private static final ForeignMember SOCKET =
            field(named("com.mysql.cj.protocol.AbstractSocketConnection"), "mysqlSocket");

    private static final ForeignMember SERVER_SESSION = method(named("com.mysql.cj.CoreSession"), "getServerSession");
    private static final ForeignMember IN_TRANSACTION =
            method(named("com.mysql.cj.protocol.ServerSession"), "inTransactionOnServer");

    @Override
    public ForeignType connectionType() {
        return CONNECTION_TYPE;
    }

    @Override
    public boolean reportsTransaction(Connection connection) throws ReflectiveOperationException {
        return Boolean.TRUE.equals(IN_TRANSACTION.of(SERVER_SESSION.of(SESSION.of(physicalConnection(connection)))));
    }

    @Override
    public @Nullable Socket socket(Connection connection) throws ReflectiveOperationException {
        return (Socket) SOCKET.of(TRANSPORT.of(PROTOCOL.of(SESSION.of(physicalConnection(connection)))));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        return (Number) ID.of(physicalConnection(connection));
    }

    /** Follows the multi-host proxies, which can be nested, to the connection of the current host. */
    private static @Nullable Object physicalConnection(@Nullable Object connection)
            throws ReflectiveOperationException {
        if (connection == null || PHYSICAL_TYPE.isInstance(connection)) {
            return connection;
        }
        Object inner = CURRENT.of(
                isProxy(connection) ? Proxy.getInvocationHandler(connection) : FAILOVER_PROXY.of(connection));
        return inner == connection ? connection : physicalConnection(inner);
    }

    private static boolean isProxy(Object connection) {
        return Proxy.isProxyClass(connection.getClass());
    }

    @Override
    public boolean keepsSession(Connection connection) throws ReflectiveOperationException {
        return !isProxy(connection)
                && !MULTI_HOST_TYPE.isInstance(connection)
                && Boolean.FALSE.equals(VALUE.of(AUTO_RECONNECT.of(connection)))
                && Boolean.FALSE.equals(VALUE.of(AUTO_RECONNECT_FOR_POOLS.of(connection)))
                && Boolean.FALSE.equals(HAS_PROXY.of(connection));
    }

    /** Returns the handler only for a {@code MultiHostMySQLConnection}. The other two forms are closed directly. */
    @Override
    public @Nullable InvocationHandler failoverProxy(Connection connection) throws ReflectiveOperationException {
        return isProxy(connection) || PHYSICAL_TYPE.isInstance(connection)
                ? null
                : (InvocationHandler) FAILOVER_PROXY.of(connection);
    }
}
