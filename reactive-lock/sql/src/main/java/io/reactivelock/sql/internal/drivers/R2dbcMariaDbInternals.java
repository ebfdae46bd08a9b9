package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.shared.internal.ForeignMember;
import io.reactivelock.shared.internal.ForeignType;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The internals of r2dbc-mariadb. With several hosts, its client delegates to the client of one of them. */
final class R2dbcMariaDbInternals implements R2dbcDriver {
    static final R2dbcMariaDbInternals DRIVER = new R2dbcMariaDbInternals();

    private static final ForeignType CONNECTIONS = named("org.mariadb.r2dbc.MariadbConnection");
    private static final ForeignMember CLIENT = field(CONNECTIONS, "client");
    private static final ForeignMember THREAD_ID = method(CONNECTIONS, "getThreadId");

    private static final ForeignType OF_SEVERAL_HOSTS = named("org.mariadb.r2dbc.client.FailoverClient");
    private static final ForeignMember CURRENT = field(OF_SEVERAL_HOSTS, "client");
    private static final ForeignMember TRANSPORT = field(named("org.mariadb.r2dbc.client.SimpleClient"), "connection");

    private static final ForeignMember OPTIONS_OF_CONNECTION = field(CONNECTIONS, "configuration");
    private static final ForeignMember OPTIONS_OF_FACTORY =
            field(named("org.mariadb.r2dbc.MariadbConnectionFactory"), "configuration");
    private static final ForeignType OPTIONS = named("org.mariadb.r2dbc.MariadbConnectionConfiguration");
    private static final ForeignMember JOINS_TEXTS = method(OPTIONS, "allowMultiQueries");
    private static final ForeignMember REPLAYS = method(OPTIONS, "isTransactionReplay");

    private R2dbcMariaDbInternals() {}

    @Override
    public boolean owns(Object part) {
        return part.getClass().getName().startsWith("org.mariadb.r2dbc.");
    }

    @Override
    public @Nullable Object transport(Connection bare) throws ReflectiveOperationException {
        Object client = CLIENT.of(bare);
        if (!hasSeveralHosts(client)) {
            return TRANSPORT.of(client);
        }
        AtomicReference<?> current = (AtomicReference<?>) CURRENT.of(client);
        return current == null ? null : TRANSPORT.of(current.get());
    }

    @Override
    public boolean keepsSession(Connection bare) throws ReflectiveOperationException {
        Object client = CLIENT.of(bare);
        return !hasSeveralHosts(client) && TRANSPORT.of(client) != null;
    }

    private static boolean hasSeveralHosts(@Nullable Object client) {
        return client != null && OF_SEVERAL_HOSTS.isInstance(client);
    }

    static @Nullable Number handshakeSessionId(Connection bare) throws ReflectiveOperationException {
        return (Number) THREAD_ID.of(bare);
    }

    static boolean splitsBatches(Connection bare) throws ReflectiveOperationException {
        return Boolean.FALSE.equals(JOINS_TEXTS.of(OPTIONS_OF_CONNECTION.of(bare)));
    }

    static boolean replaysTransactions(ConnectionFactory bare) throws ReflectiveOperationException {
        return Boolean.TRUE.equals(REPLAYS.of(OPTIONS_OF_FACTORY.of(bare)));
    }
}
