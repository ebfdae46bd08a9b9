package io.reactivelock.postgresql;

import static io.reactivelock.sql.internal.SqlValues.millis;
import static io.reactivelock.sql.internal.SqlValues.value;

import io.r2dbc.spi.Readable;
import io.reactivelock.spi.Renewal;
import io.reactivelock.sql.internal.RowRenewal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The statements that renew locks or permits. They qualify their names for the same reason as {@link LockCalls}. */
final class PostgresRenewal extends RowRenewal {
    private static final String WAITING =
            "SELECT * FROM %s($1::pg_catalog.text[], $2::pg_catalog.uuid[], $3::pg_catalog.int8[])";

    /**
     * Locks the rows that are free, and passes only those to the function. Returns true with each renewed holder, and
     * false with each holder whose row was skipped.
     */
    private static final String SKIPPING = "WITH due (name, holder, lease) AS (SELECT * FROM ROWS FROM"
            + " (pg_catalog.unnest($1::pg_catalog.text[]), pg_catalog.unnest($2::pg_catalog.uuid[]),"
            + " pg_catalog.unnest($3::pg_catalog.int8[]))),"
            + " free AS (SELECT due.* FROM due JOIN %2$s AS held"
            + " ON (held.name, held.holder) OPERATOR(pg_catalog.=) (due.name, due.holder)"
            + " FOR NO KEY UPDATE OF held SKIP LOCKED)"
            + " SELECT renewed, true FROM (SELECT pg_catalog.array_agg(name), pg_catalog.array_agg(holder),"
            + " pg_catalog.array_agg(lease) FROM free) AS batch (names, holders, leases),"
            + " %1$s(names, holders, leases) AS renewed"
            + " UNION ALL SELECT held.holder, false FROM (TABLE due EXCEPT TABLE free) AS other JOIN %2$s AS held"
            + " ON (held.name, held.holder) OPERATOR(pg_catalog.=) (other.name, other.holder)";

    private final PostgresConnections connections;
    private final String waiting;
    private final String skipping;

    /**
     * @param function the function of {@code reactive_lock.sql} that renews the rows of the table
     */
    PostgresRenewal(PostgresConnections connections, String function, String table) {
        this.connections = connections;
        this.waiting = WAITING.formatted(function);
        this.skipping = SKIPPING.formatted(function, table);
    }

    @Override
    protected Flux<Reply> renewUnlockedRows(List<Renewal> renewals) {
        SqlCall<Map.Entry<UUID, Outcome>> call = call(
                skipping,
                renewals,
                row -> Map.entry(
                        value(row, 0, UUID.class), value(row, 1, Boolean.class) ? Outcome.RENEWED : Outcome.SKIPPED));
        return connections.onDedicated(call).flatMapIterable(rows -> {
            Map<UUID, Outcome> outcomes = new HashMap<>();
            rows.forEach(row -> outcomes.put(row.getKey(), row.getValue()));
            return renewals.stream()
                    .map(due -> new Reply(due, outcomes.getOrDefault(LockCalls.uuid(due.holder()), Outcome.LOST)))
                    .toList();
        });
    }

    @Override
    protected Mono<Boolean> renewLockedRow(Renewal due) {
        return connections.onPool(call(waiting, List.of(due), row -> true)).map(rows -> !rows.isEmpty());
    }

    private static <T> SqlCall<T> call(String sql, List<Renewal> renewals, Function<Readable, T> reader) {
        String[] names = renewals.stream().map(Renewal::name).toArray(String[]::new);
        UUID[] holders =
                renewals.stream().map(due -> LockCalls.uuid(due.holder())).toArray(UUID[]::new);
        Long[] leaseTimes =
                renewals.stream().map(due -> millis(due.leaseTime())).toArray(Long[]::new);
        return new SqlCall<>(renewals.get(0).name(), sql, List.of(names, holders, leaseTimes), reader);
    }
}
