package io.reactivelock.mysql;

import static io.reactivelock.sql.internal.SqlValues.value;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.sql.internal.SqlValues;
import java.nio.ByteBuffer;

/** The stored forms of holders and times. */
final class MySqlValues {
    /** The server's time at the start of the statement, in microseconds since 1970. No time zone affects it. */
    static final String NOW = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

    /** The year 10000. A row that is held for longer was edited by hand. (A9) */
    static final long ENDLESS = 253_402_300_800_000_000L;

    /** A read-only server accepts the writes of a privileged user, so each plain write has this condition. */
    static final String WRITABLE = "FIND_IN_SET(@@read_only, '0,OFF')";

    private MySqlValues() {}

    static boolean isMariaDb(Connection connection) {
        return connection.getMetadata().getDatabaseVersion().contains("MariaDB");
    }

    static Holder holder(Readable row, int index) {
        return SqlValues.holder(ByteBuffer.wrap(value(row, index, byte[].class)));
    }

    static long number(Readable row, int index) {
        return value(row, index, Long.class);
    }
}
