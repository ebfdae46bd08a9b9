package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.ColumnMetadata;
import io.r2dbc.spi.OutParameters;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Presents a stored procedure's OUT parameters as a row. r2dbc-mariadb 1.4 passes them to {@code Result.map} in this
 * form, so {@link ReplayedResult} does the same.
 */
record OutParametersRow(OutParameters values) implements Row, RowMetadata {

    @Override
    public <T> @Nullable T get(int index, Class<T> type) {
        return values.get(index, type);
    }

    @Override
    public <T> @Nullable T get(String name, Class<T> type) {
        return values.get(name, type);
    }

    @Override
    public RowMetadata getMetadata() {
        return this;
    }

    @Override
    public ColumnMetadata getColumnMetadata(int index) {
        return (ColumnMetadata) values.getMetadata().getParameterMetadata(index);
    }

    @Override
    public ColumnMetadata getColumnMetadata(String name) {
        return (ColumnMetadata) values.getMetadata().getParameterMetadata(name);
    }

    @Override
    public List<? extends ColumnMetadata> getColumnMetadatas() {
        return values.getMetadata().getParameterMetadatas().stream()
                .map(ColumnMetadata.class::cast)
                .toList();
    }
}
