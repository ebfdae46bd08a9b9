package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.ENDLESS;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.WRITABLE;
import static io.reactivelock.mysql.MySqlValues.bytes;
import static io.reactivelock.mysql.MySqlValues.number;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.sql.internal.SqlValues;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Renews leases in batches on the dedicated connection. An UPDATE returns no rows, but its count confirms a whole
 * batch. After a lower count, a query finds the lost leases, and the others are renewed again. A query alone confirms
 * no renewal: a repeated attempt can grant the lock again between the two statements.
 */
final class BatchRenewal {
    /** Keeps a statement far below the smallest packet limit, even with the longest names. */
    static final int PER_STATEMENT = 500;

    /** With {@code sql_safe_updates}, MariaDB rejects the scan of the batch itself. MySQL ignores this comment. */
    private static final String UNCHECKED = "/*M! SET STATEMENT sql_safe_updates = 0 FOR */ ";

    /**
     * The time since the start of the statement. Without it, a batch that has waited for one row would end the other
     * leases earlier than a later renewal has confirmed. (B4)
     *
     * <p>Both times are local, and summer time shifts them by a multiple of 15 minutes. The remainder drops that shift.
     * It is taken between -1 and 14 minutes, so that a small backward step of the clock counts as no wait.
     */
    private static final String WAITED =
            "GREATEST(0, MOD(TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) + 86460000000, 900000000) - 60000000)";

    private static final BinaryOperator<Renewal> LONGER =
            BinaryOperator.maxBy(Comparator.comparing(Renewal::leaseTime));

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

    /** Sorts the names, so that two clients lock rows in the same order. */
    Flux<RenewalResult> renew(List<Renewal> renewals) {
        Map<Lease, Renewal> distinct =
                renewals.stream().collect(Collectors.toMap(Lease::of, renewal -> renewal, LONGER));
        Map<Lease, List<Renewal>> asked = renewals.stream().collect(Collectors.groupingBy(Lease::of));
        return Flux.fromIterable(distinct.values())
                .sort(Comparator.comparing(Renewal::name))
                .buffer(PER_STATEMENT)
                .concatMap(batch -> renewed(batch)
                        .flatMapIterable(renewed -> batch.stream()
                                .flatMap(due -> asked.getOrDefault(Lease.of(due), List.of()).stream()
                                        .map(each -> result(each, renewed.contains(due))))
                                .toList()))
                .onErrorStop();
    }

    private static RenewalResult result(Renewal due, boolean renewed) {
        return renewed
                ? new RenewalResult.Renewed(due.holder(), due.leaseTime())
                : new RenewalResult.Lost(due.holder());
    }

    private Mono<Set<Renewal>> renewed(List<Renewal> batch) {
        if (batch.isEmpty()) {
            return Mono.just(Set.of());
        }
        return connections
                .onDedicated(update(batch))
                .flatMap(count -> count.get(0) == batch.size()
                        ? Mono.just(new HashSet<>(batch))
                        : connections.onDedicated(query(batch)).flatMap(rows -> withoutLost(batch, rows)));
    }

    private Mono<Set<Renewal>> withoutLost(List<Renewal> batch, List<Integer> rows) {
        List<Renewal> rest =
                rows.stream().filter(index -> index >= 0).map(batch::get).toList();
        if (rows.size() != batch.size() || rest.size() == batch.size()) {
            return Mono.error(new LockBackendException(
                    batch.get(0).name(),
                    LockBackendException.Kind.UNKNOWN,
                    "a lock changed its holder during the renewal",
                    null));
        }
        return renewed(rest);
    }

    /** The order of the join is fixed, because a scan of the table would wait for the rows of other locks. */
    private MySqlCall<Long> update(List<Renewal> batch) {
        List<Object> parameters = parameters(batch);
        parameters.add(doorbell.client());
        String sql = UNCHECKED + "UPDATE " + due(batch) + " STRAIGHT_JOIN " + table + " SET " + assignments + " WHERE "
                + running + " AND " + WRITABLE;
        return MySqlCall.count(batch.get(0).name(), sql, parameters);
    }

    /** Emits the index of each running lease, and -1 for each lost one. A replica's answer would be out of date. */
    private MySqlCall<Integer> query(List<Renewal> batch) {
        String sql = "SELECT " + WRITABLE + ", IF(" + running + ", due.number, -1) FROM " + due(batch) + " LEFT JOIN "
                + table;
        return MySqlCall.rows(batch.get(0).name(), sql, parameters(batch), row -> {
            if (number(row, 0) == 0) {
                throw MySqlErrors.readOnly();
            }
            return Math.toIntExact(number(row, 1));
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

    private record Lease(String name, Holder holder) {
        static Lease of(Renewal renewal) {
            return new Lease(renewal.name(), renewal.holder());
        }
    }
}
