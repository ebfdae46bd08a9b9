package io.reactivelock.sql.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Statement;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.Texts;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Stateless helpers with which the SQL lock backends bind parameters, read columns and load their scripts. */
public final class SqlValues {
    private SqlValues() {}

    /** Creates a statement, and binds its placeholders in order. */
    public static Statement bound(Connection connection, String sql, List<?> parameters) {
        Statement statement = connection.createStatement(sql);
        for (int i = 0; i < parameters.size(); i++) {
            statement.bind(i, parameters.get(i));
        }
        return statement;
    }

    /** Reads a column that is never null. */
    public static <T> T value(Readable row, int index, Class<T> type) {
        return Objects.requireNonNull(row.get(index, type));
    }

    /** Returns a name as MySQL and SQL Server store it. */
    public static byte[] bytes(String name) {
        return name.getBytes(UTF_8);
    }

    /** Returns a holder as MySQL and SQL Server store it. */
    public static byte[] bytes(Holder holder) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(holder.high())
                .putLong(holder.low())
                .array();
    }

    /** Reads the result of {@link #bytes(Holder)}. */
    public static Holder holder(ByteBuffer bytes) {
        return new Holder(bytes.getLong(), bytes.getLong());
    }

    /** Converts microseconds, such as a reading of the server's clock or the difference between two readings. */
    public static Duration micros(long micros) {
        return Duration.ofSeconds(micros / 1_000_000, micros % 1_000_000 * 1_000);
    }

    /** Converts to milliseconds, rounding up. */
    public static Long millis(Duration duration) {
        return duration.plusNanos(999_999).toMillis();
    }

    /** Returns a driver's message for use in the backend's own, shortened if it is long. It adds no quotation marks. */
    public static String quote(Throwable error) {
        String message = Objects.toString(error.getMessage(), error.toString()).replace("/<unresolved>", "");
        return Texts.excerpt(message);
    }

    /**
     * Returns an exclusive upper bound for a range scan over all names with the prefix. It appends the byte
     * {@code 0xFF}, which never occurs in UTF-8.
     */
    public static byte[] prefixUpperBound(String prefix) {
        byte[] lowest = prefix.getBytes(UTF_8);
        byte[] above = Arrays.copyOf(lowest, lowest.length + 1);
        above[lowest.length] = (byte) 0xff;
        return above;
    }
}
