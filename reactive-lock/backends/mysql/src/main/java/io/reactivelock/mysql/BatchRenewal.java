package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.ENDLESS;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.WRITABLE;
import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.SqlValues.bytes;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.Renewal;
import io.reactivelock.sql.internal.RowRenewal;
import io.reactivelock.sql.internal.SqlValues;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The statements that renew locks or permits. An UPDATE returns no rows, but its count confirms a whole batch. After a
 * lower count, queries find the lost leases and the locked rows, and the others are renewed again. A query alone
 * confirms no renewal: a repeated attempt can grant the lock again between the two statements.
 */
final class BatchRenewal extends RowRenewal {
    /** Keeps a statement far below the smallest packet limit, even with the longest names. */
    static final int PER_STATEMENT = 500;

    /** With {@code sql_safe_updates}, MariaDB rejects the scan of the batch itself. MySQL ignores this comment. */
    private static final String UNCHECKED = "/*M! SET STATEMENT sql_safe_updates = 0 FOR */ ";

    /**
     * The time since the start of the statement. Without it, a statement that has waited would end a
     * lease earlier than a later renewal has confirmed. (B4)
     *
     * <p>Both times are local, and summer time shifts them by a multiple of 15 minutes. The remainder drops that shift.
     * It is taken between -1 and 14 minutes, so that a small backward step of the clock counts as no wait.
     */
    private static final String WAITED =
            "GREATEST(0, MOD(TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) + 86460000000, 900000000) - 60000000)";

    private final MySqlConnections connections;
    private final Doorbell doorbell;
    private final String table;
    private final String running;
    private final String assignments;

    /**
     * @param table has the columns name, holder and client, and a primary key within the first two; its alias is {@code
     *     held}
     * @param end the column with the end of the lease
     * @param condition a further condition for a row that is a lease
     */
    BatchRenewal(MySqlConnections connections, Doorbell doorbell, String table, String end, String condition) {
        this.connections = connections;
        this.doorbell = doorbell;
        this.table = table + " AS held FORCE INDEX (PRIMARY) ON held.name = due.name AND held.holder = due.holder";
        this.running = "held." + end + " > " + NOW + " AND held." + end + " <= " + ENDLESS + " AND " + condition;
        this.assignments = "held." + end + " = " + NOW + " + " + WAITED + " + 1000 * due.lease, held.client = ?";
    }

    @Override
    protected Flux<Reply> renewUnlockedRows(List<Renewal> renewals) {
        return Flux.fromIterable(renewals).buffer(PER_STATEMENT).concatMap(this::renewTogether);
    }

    private Flux<Reply> renewTogether(List<Renewal> batch) {
        if (batch.isEmpty()) {
            return Flux.empty();
        }
        // The LIMIT keeps the server from merging the query into the UPDATE, which would wait for each row.
        String free = "(SELECT due.* FROM " + due(batch) + " STRAIGHT_JOIN " + table + " LIMIT " + PER_STATEMENT
                + " FOR UPDATE SKIP LOCKED) AS due";
        return connections.onDedicated(update(free, batch)).flatMapMany(count -> {
            if (count.get(0) == batch.size()) {
                return Flux.fromIterable(batch).map(due -> new Reply(due, Outcome.RENEWED));
            }
            return batch.size() == 1
                    ? lostOrSkipped(batch)
                    : connections.onDedicated(renewable(batch)).flatMapMany(rows -> again(batch, rows));
        });
    }

    /** Halves a batch in which no row is locked any more, so that each round has fewer leases. */
    private Flux<Reply> again(List<Renewal> batch, List<Renewal> renewable) {
        if (renewable.size() == batch.size()) {
            int half = batch.size() / 2;
            return renewTogether(batch.subList(0, half)).concatWith(renewTogether(batch.subList(half, batch.size())));
        }
        List<Renewal> others = new ArrayList<>(batch);
        others.removeAll(new HashSet<>(renewable));
        return renewTogether(renewable).concatWith(lostOrSkipped(others));
    }

    private Flux<Reply> lostOrSkipped(List<Renewal> batch) {
        return connections.onDedicated(look(batch)).flatMapIterable(replies -> replies);
    }

    @Override
    protected Mono<Boolean> renewLockedRow(Renewal due) {
        List<Renewal> one = List.of(due);
        return connections
                .onlyRow(update(due(one), one))
                .flatMap(count -> count == 1 ? Mono.just(true) : requireLost(one));
    }

    private Mono<Boolean> requireLost(List<Renewal> one) {
        return connections
                .onlyRow(look(one))
                .flatMap(reply -> reply.outcome() == Outcome.LOST
                        ? Mono.just(false)
                        : Mono.error(new LockBackendException(
                                reply.due().name(),
                                LockBackendException.Kind.UNKNOWN,
                                "a lock changed its holder during the renewal",
                                null)));
    }

    /** The order of the join is fixed, because a scan of the table would wait for the rows of other locks. */
    private MySqlCall<Long> update(String due, List<Renewal> batch) {
        List<Object> parameters = parameters(batch);
        parameters.add(doorbell.client());
        String sql = UNCHECKED + "UPDATE " + due + " STRAIGHT_JOIN " + table + " SET " + assignments + " WHERE "
                + running + " AND " + WRITABLE;
        return MySqlCall.count(batch.get(0).name(), sql, parameters);
    }

    /** Emits the running leases whose rows no other session has locked. */
    private MySqlCall<Renewal> renewable(List<Renewal> batch) {
        String sql = "SELECT due.number FROM " + due(batch) + " STRAIGHT_JOIN " + table + " WHERE " + running + " AND "
                + WRITABLE + " FOR UPDATE SKIP LOCKED";
        return MySqlCall.rows(
                batch.get(0).name(), sql, parameters(batch), row -> batch.get(Math.toIntExact(number(row, 0))));
    }

    /** Tells for each unrenewed lease whether it still runs. A replica's answer would be out of date. */
    private MySqlCall<Reply> look(List<Renewal> batch) {
        String sql = "SELECT " + WRITABLE + ", due.number, IF(" + running + ", 1, 0) FROM " + due(batch) + " LEFT JOIN "
                + table;
        return MySqlCall.rows(batch.get(0).name(), sql, parameters(batch), row -> {
            if (number(row, 0) == 0) {
                throw MySqlErrors.readOnly();
            }
            return new Reply(
                    batch.get(Math.toIntExact(number(row, 1))), number(row, 2) == 1 ? Outcome.SKIPPED : Outcome.LOST);
        });
    }

    private static String due(List<Renewal> batch) {
        return IntStream.range(1, batch.size())
                .mapToObj(index -> " UNION ALL SELECT " + index + ", ?, ?, ?")
                .collect(Collectors.joining("", "(SELECT 0 AS number, ? AS name, ? AS holder, ? AS lease", ") AS due"));
    }

    private static List<Object> parameters(List<Renewal> batch) {
        List<Object> parameters = new ArrayList<>();
        for (Renewal due : batch) {
            parameters.addAll(List.of(bytes(due.name()), bytes(due.holder()), SqlValues.millis(due.leaseTime())));
        }
        return parameters;
    }
}
