package io.reactivelock.jdbc;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import io.reactivelock.sql.internal.StandbyWarning;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/** The whole reply to a statement that has succeeded. */
record JdbcResult(Flux<Segment> segments) implements Result {
    /** Reads all results, because only the last one of a procedure confirms its commit. */
    static JdbcResult read(Statement statement, boolean startsWithRows, Database database) throws SQLException {
        List<Segment> segments = new ArrayList<>();
        for (boolean hasRows = startsWithRows;
                hasRows || statement.getUpdateCount() >= 0;
                hasRows = statement.getMoreResults()) {
            segments.addAll(hasRows ? rows(statement.getResultSet()) : List.of(new Count(statement.getUpdateCount())));
        }
        if (database == Database.POSTGRESQL) {
            segments.addAll(standbyWarnings(statement));
        }
        return new JdbcResult(Flux.fromIterable(segments));
    }

    /** Only a statement that has matched a row has a key. Galera can repeat a statement, and the repeat can miss. */
    static JdbcResult keys(Statement statement) throws SQLException {
        return new JdbcResult(
                statement.getUpdateCount() > 0 ? Flux.fromIterable(rows(statement.getGeneratedKeys())) : Flux.empty());
    }

    private static List<Segment> rows(ResultSet rows) throws SQLException {
        List<Segment> read = new ArrayList<>();
        try (rows) {
            while (rows.next()) {
                read.add(JdbcRow.read(rows));
            }
        }
        return read;
    }

    /** Keeps the only warning that changes the outcome of a call. (E10) */
    private static List<Segment> standbyWarnings(Statement statement) throws SQLException {
        List<Segment> found = new ArrayList<>();
        for (SQLWarning warning = statement.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            JdbcFailure report = new JdbcFailure(warning);
            if (StandbyWarning.matches(warning.getSQLState(), report.routine().orElse(null))) {
                found.add(new Warning(report, 0, warning.getSQLState(), String.valueOf(warning.getMessage())));
            }
        }
        return found;
    }

    @Override
    public Flux<Long> getRowsUpdated() {
        return segments.ofType(Count.class).map(Count::value);
    }

    @Override
    public <T> Flux<T> map(Function<? super Readable, ? extends T> reader) {
        return segments.ofType(JdbcRow.class).map(reader);
    }

    @Override
    public Result filter(Predicate<Segment> filter) {
        return new JdbcResult(segments.filter(filter));
    }

    @Override
    public <T> Flux<T> map(BiFunction<Row, RowMetadata, ? extends T> reader) {
        throw AutoCommitConnection.unused();
    }

    @Override
    public <T> Flux<T> flatMap(Function<Segment, ? extends Publisher<? extends T>> reader) {
        throw AutoCommitConnection.unused();
    }

    private record Count(long value) implements UpdateCount {}

    private record Warning(
            R2dbcException exception,
            int errorCode,
            @Nullable String sqlState,
            String message) implements Message {}
}
