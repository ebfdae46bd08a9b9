package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the network connection and backend process id of r2dbc-postgresql 1.0.9 to 1.1 by reflection, so that a dead
 * connection can be detected and reset. The process id also reveals a pooler such as PgBouncer.
 * {@link PostgresDrivers} has the features of the driver's public API. Stateless.
 */
final class R2dbcPostgresInternals implements R2dbcDriver {
    static final R2dbcPostgresInternals DRIVER = new R2dbcPostgresInternals();

    private static final ForeignMember CLIENT = field(named("io.r2dbc.postgresql.PostgresqlConnection"), "client");
    private static final ForeignMember PROCESS_ID = method(named("io.r2dbc.postgresql.client.Client"), "getProcessId");
    private static final ForeignMember TRANSPORT =
            field(named("io.r2dbc.postgresql.client.ReactorNettyClient"), "connection");

    private R2dbcPostgresInternals() {}

    @Override
    public boolean owns(Object object) {
        return object.getClass().getName().startsWith("io.r2dbc.postgresql.");
    }

    @Override
    public @Nullable Object transport(Connection connection) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(connection));
    }

    @Override
    public @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        Optional<?> id = (Optional<?>) PROCESS_ID.of(CLIENT.of(connection));
        return id == null ? null : (Number) id.orElse(null);
    }
}
