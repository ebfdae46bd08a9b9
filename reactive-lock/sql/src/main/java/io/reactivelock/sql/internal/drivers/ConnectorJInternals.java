package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * The internals of MySQL's Connector/J. With several hosts, it keeps its real connection behind a proxy. A pool may
 * unwrap that proxy, and then has the facade behind it.
 */
final class ConnectorJInternals implements JdbcDriver {
    private static final ForeignType CONNECTIONS = named("com.mysql.cj.jdbc.JdbcConnection");

    private static final ForeignType FACADES = named("com.mysql.cj.jdbc.ha.MultiHostMySQLConnection");
    private static final ForeignMember FAILOVER = method(FACADES, "getThisAsProxy");
    private static final ForeignMember CURRENT =
            field(named("com.mysql.cj.jdbc.ha.MultiHostConnectionProxy"), "currentConnection");

    private static final ForeignType REAL = named("com.mysql.cj.jdbc.ConnectionImpl");
    private static final ForeignMember ID = method(REAL, "getId");
    private static final ForeignMember HAS_PROXY = method(REAL, "isProxySet");
    private static final ForeignMember RECONNECTS = field(REAL, "autoReconnect");
    private static final ForeignMember RECONNECTS_IN_POOLS = field(REAL, "autoReconnectForPools");
    private static final ForeignMember VALUE = field(named("com.mysql.cj.conf.AbstractRuntimeProperty"), "value");

    private static final ForeignMember SESSION = field(REAL, "session");
    private static final ForeignMember PROTOCOL = field(named("com.mysql.cj.CoreSession"), "protocol");
    private static final ForeignMember TRANSPORT =
            field(named("com.mysql.cj.protocol.AbstractProtocol"), "socketConnection");
    private static final ForeignMember SOCKET =
            field(named("com.mysql.cj.protocol.AbstractSocketConnection"), "mysqlSocket");

    @Override
    public ForeignType connections() {
        return CONNECTIONS;
    }

    @Override
    public @Nullable Socket socket(Connection own) throws ReflectiveOperationException {
        return (Socket) SOCKET.of(TRANSPORT.of(PROTOCOL.of(SESSION.of(real(own)))));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection own) throws ReflectiveOperationException {
        return (Number) ID.of(real(own));
    }

    private static @Nullable Object real(@Nullable Object connection) throws ReflectiveOperationException {
        if (connection == null || REAL.isInstance(connection)) {
            return connection;
        }
        Object inner =
                CURRENT.of(isProxy(connection) ? Proxy.getInvocationHandler(connection) : FAILOVER.of(connection));
        return inner == connection ? connection : real(inner);
    }

    private static boolean isProxy(Object connection) {
        return Proxy.isProxyClass(connection.getClass());
    }

    @Override
    public boolean keepsSession(Connection own) throws ReflectiveOperationException {
        return !isProxy(own)
                && !FACADES.isInstance(own)
                && Boolean.FALSE.equals(VALUE.of(RECONNECTS.of(own)))
                && Boolean.FALSE.equals(VALUE.of(RECONNECTS_IN_POOLS.of(own)))
                && Boolean.FALSE.equals(HAS_PROXY.of(own));
    }

    @Override
    public @Nullable InvocationHandler failover(Connection own) throws ReflectiveOperationException {
        return isProxy(own) || REAL.isInstance(own) ? null : (InvocationHandler) FAILOVER.of(own);
    }
}
