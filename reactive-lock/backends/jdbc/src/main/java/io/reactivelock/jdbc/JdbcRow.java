package io.reactivelock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import java.sql.Array;
import java.sql.Blob;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A copy of a row, which outlives its result set. */
record JdbcRow(List<@Nullable Object> values) implements Row, Result.RowSegment {
    static JdbcRow read(ResultSet rows) throws SQLException {
        List<@Nullable Object> values = new ArrayList<>();
        for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
            values.add(detached(rows.getObject(column)));
        }
        return new JdbcRow(values);
    }

    private static @Nullable Object detached(@Nullable Object value) throws SQLException {
        if (value instanceof Array array) {
            return array.getArray();
        }
        if (value instanceof Blob blob) {
            return blob.getBytes(1, Math.toIntExact(blob.length()));
        }
        return value instanceof Timestamp time ? time.toInstant().atOffset(ZoneOffset.UTC) : value;
    }

    /** Converts numbers and texts, because MySQL's drivers choose a class by the width and the collation of a column. */
    @Override
    public <T> @Nullable T get(int index, Class<T> type) {
        Object value = values.get(index);
        if (type == Long.class && value instanceof Number number) {
            return type.cast(number.longValue());
        }
        if (type == Long.class && value instanceof Boolean flag) {
            return type.cast(flag ? 1L : 0L);
        }
        return type.cast(type == String.class && value instanceof byte[] text ? new String(text, UTF_8) : value);
    }

    @Override
    public Row row() {
        return this;
    }

    @Override
    public <T> T get(String name, Class<T> type) {
        throw AutoCommitConnection.unused();
    }

    @Override
    public RowMetadata getMetadata() {
        throw AutoCommitConnection.unused();
    }
}
