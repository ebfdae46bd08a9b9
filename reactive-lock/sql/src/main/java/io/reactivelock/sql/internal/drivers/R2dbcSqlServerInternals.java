package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.ForeignMember;
import org.jspecify.annotations.Nullable;

/** The internals of r2dbc-mssql. */
final class R2dbcSqlServerInternals implements R2dbcDriver {
    static final R2dbcSqlServerInternals DRIVER = new R2dbcSqlServerInternals();

    private static final ForeignMember CLIENT = field(named("io.r2dbc.mssql.MssqlConnection"), "client");
    private static final ForeignMember TRANSPORT =
            field(named("io.r2dbc.mssql.client.ReactorNettyClient"), "connection");

    private R2dbcSqlServerInternals() {}

    @Override
    public boolean owns(Object part) {
        return part.getClass().getName().startsWith("io.r2dbc.mssql.");
    }

    @Override
    public @Nullable Object transport(Connection bare) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(bare));
    }
}
