package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.ForeignMember.field;
import static io.reactivelock.shared.internal.ForeignMember.method;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.Connection;
import io.reactivelock.shared.internal.ForeignMember;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The internals of r2dbc-postgresql. {@link PostgresDrivers} uses its public API. */
final class R2dbcPostgresInternals implements R2dbcDriver {
    static final R2dbcPostgresInternals DRIVER = new R2dbcPostgresInternals();

    private static final ForeignMember CLIENT = field(named("io.r2dbc.postgresql.PostgresqlConnection"), "client");
    private static final ForeignMember PROCESS_ID = method(named("io.r2dbc.postgresql.client.Client"), "getProcessId");
    private static final ForeignMember TRANSPORT =
            field(named("io.r2dbc.postgresql.client.ReactorNettyClient"), "connection");

    private R2dbcPostgresInternals() {}

    @Override
    public boolean owns(Object part) {
        return part.getClass().getName().startsWith("io.r2dbc.postgresql.");
    }

    @Override
    public @Nullable Object transport(Connection bare) throws ReflectiveOperationException {
        return TRANSPORT.of(CLIENT.of(bare));
    }

    static @Nullable Number handshakeSessionId(Connection bare) throws ReflectiveOperationException {
        Optional<?> id = (Optional<?>) PROCESS_ID.of(CLIENT.of(bare));
        return id == null ? null : (Number) id.orElse(null);
    }
}
