package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import org.jspecify.annotations.Nullable;

/**
 * Reads the network connection of r2dbc-mssql 1.0.4 to 1.0.7 by reflection, so that {@link PooledConnections#abort} can
 * reset its socket. Stateless.
 */
final class R2dbcSqlServerInternals implements R2dbcDriver {
    static final R2dbcSqlServerInternals DRIVER = new R2dbcSqlServerInternals();

    private static final ForeignMember CLIENT = field(named("io.r2dbc.mssql.MssqlConnection"), "client");
    private static final ForeignMember TRANSPORT =
            field(named("io.r2dbc.mssql.client.ReactorNettyClient"), "connection");

    private R2dbcSqlServerInternals() {}

    @Override
    public boolean owns(Object object) {
        return object.getClass().getName().startsWith("io.r2dbc.mssql.");
    }

    @Override
    public @Nullable Object transport(Connection connection) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(connection));
    }
}
