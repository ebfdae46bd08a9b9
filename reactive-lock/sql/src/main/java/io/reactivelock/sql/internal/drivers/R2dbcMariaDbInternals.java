package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads the network connection, session id and options of r2dbc-mariadb 1.3 and 1.4 by reflection, for
 * {@link PooledConnections}, {@link R2dbcDrivers} and {@link MySqlDrivers}. With a multi-host URL, the connection's
 * client delegates to the client of the current host. Stateless.
 */
final class R2dbcMariaDbInternals implements R2dbcDriver {
    static final R2dbcMariaDbInternals DRIVER = new R2dbcMariaDbInternals();

    private static final ForeignType CONNECTION_TYPE = named("org.mariadb.r2dbc.MariadbConnection");
    private static final ForeignMember CLIENT = field(CONNECTION_TYPE, "client");
    private static final ForeignMember THREAD_ID = method(CONNECTION_TYPE, "getThreadId");

    private static final ForeignType MULTI_HOST_CLIENT = named("org.mariadb.r2dbc.client.FailoverClient");
    private static final ForeignMember CURRENT = field(MULTI_HOST_CLIENT, "client");
    private static final ForeignMember TRANSPORT = field(named("org.mariadb.r2dbc.client.SimpleClient"), "connection");

    private static final ForeignMember CONNECTION_OPTIONS = field(CONNECTION_TYPE, "configuration");
    private static final ForeignMember FACTORY_OPTIONS =
            field(named("org.mariadb.r2dbc.MariadbConnectionFactory"), "configuration");
    private static final ForeignType OPTIONS = named("org.mariadb.r2dbc.MariadbConnectionConfiguration");
    private static final ForeignMember ALLOW_MULTI_QUERIES = method(OPTIONS, "allowMultiQueries");
    private static final ForeignMember TRANSACTION_REPLAY = method(OPTIONS, "isTransactionReplay");

    private R2dbcMariaDbInternals() {}

    @Override
    public boolean owns(Object object) {
        return object.getClass().getName().startsWith("org.mariadb.r2dbc.");
    }

    @Override
    public @Nullable Object transport(Connection connection) throws ReflectiveOperationException {
        Object client = CLIENT.of(connection);
        if (!isMultiHost(client)) {
            return TRANSPORT.of(client);
        }
        AtomicReference<?> current = (AtomicReference<?>) CURRENT.of(client);
        return current == null ? null : TRANSPORT.of(current.get());
    }

    /** Returns true for a single-host client. Reading its transport makes an unknown type of client throw instead. */
    @Override
    public boolean keepsSession(Connection connection) throws ReflectiveOperationException {
        Object client = CLIENT.of(connection);
        return !isMultiHost(client) && TRANSPORT.of(client) != null;
    }

    private static boolean isMultiHost(@Nullable Object client) {
        return client != null && MULTI_HOST_CLIENT.isInstance(client);
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        Number id = (Number) THREAD_ID.of(connection);
        return id == null ? null : Integer.toUnsignedLong(id.intValue());
    }

    /** Returns whether the driver sends the statements of a {@code Batch} one by one, instead of as one SQL string. */
    static boolean splitsBatches(Connection connection) throws ReflectiveOperationException {
        return Boolean.FALSE.equals(ALLOW_MULTI_QUERIES.of(CONNECTION_OPTIONS.of(connection)));
    }

    /** Returns whether the driver reruns an open transaction after a reconnect. */
    static boolean replaysTransactions(ConnectionFactory factory) throws ReflectiveOperationException {
        return Boolean.TRUE.equals(TRANSACTION_REPLAY.of(FACTORY_OPTIONS.of(factory)));
    }
}
