package io.reactivelock.spring.internal.pools;

import io.reactivelock.sql.internal.ProductNames;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result of the schema probe, a query that checks whether a connection can be fenced.
 *
 * @param database the name of the database, or empty if no query was sent
 */
public record ProbeResult(PoolState state, boolean isReadOnly, String database) {
    /**
     * Both probes return one string: a read-only flag, an access level and the database name. The levels are 0 (no
     * schema), 1 (no privileges), 2 (read access) and 3 (write access).
     */
    private static final String POSTGRES_PROBE = """
            SELECT pg_catalog.concat(pg_catalog.current_setting('transaction_read_only')::pg_catalog.bool::pg_catalog.int4,
              CASE WHEN guard IS NULL THEN 0 WHEN pg_catalog.has_table_privilege(guard, 'UPDATE') THEN 3
                WHEN pg_catalog.has_table_privilege(guard, 'SELECT') THEN 2 ELSE 1 END, pg_catalog.current_database())
            FROM pg_catalog.to_regclass('fencing_guard') AS guard""";

    /** {@code information_schema} lists only the objects on which the user has a privilege. */
    private static final String MYSQL_PROBE = """
            SELECT CONCAT(IF(CAST(@@global.read_only AS CHAR) IN ('0', 'OFF') AND NOT @@global.innodb_read_only, '0', '1'),
              CASE WHEN NOT EXISTS (SELECT 1 FROM information_schema.tables
                  WHERE table_schema = DATABASE() AND table_name = 'fencing_guard') THEN '0'
                WHEN EXISTS (SELECT 1 FROM information_schema.routines
                  WHERE routine_schema = DATABASE() AND routine_name = 'fencing_guard_advance') THEN '3'
                ELSE '2' END, COALESCE(DATABASE(), ''))""";

    /** Returns a result that is known without a query. */
    static ProbeResult of(PoolState state) {
        return new ProbeResult(state, false, "");
    }

    /** Returns the probe's SQL for a database product, or null if the guard does not support it. */
    static @Nullable String query(String product) {
        if (isMySql(product)) {
            return MYSQL_PROBE;
        }
        return product.toLowerCase(Locale.ROOT).contains("postgresql") ? POSTGRES_PROBE : null;
    }

    /** Returns the SQL that reads a lock's token on a replica, as a string. The guard's own calls reject replicas. */
    static String tokenQuery(String product, String lock) {
        String name = HexFormat.of().formatHex(lock.getBytes(StandardCharsets.UTF_8));
        return "SELECT concat(coalesce(max(token), 0)) FROM fencing_guard WHERE resource = "
                + (isMySql(product) ? "x'%s'" : "convert_from(decode('%s', 'hex'), 'UTF8')").formatted(name);
    }

    private static boolean isMySql(String product) {
        return ProductNames.isMySql(product.toLowerCase(Locale.ROOT));
    }

    /**
     * Parses the value that the {@linkplain #query probe} has returned.
     *
     * @param isDeclaredReadOnly whether the pool marks its connections as read-only
     */
    static ProbeResult parse(String reply, boolean isDeclaredReadOnly) {
        boolean isReadOnly = isDeclaredReadOnly || reply.charAt(0) == '1';
        PoolState state = switch (reply.charAt(1)) {
            case '0' -> PoolState.NO_SCHEMA;
            case '1' -> PoolState.NO_RIGHT;
            case '2' -> isReadOnly ? PoolState.REPLICA : PoolState.NO_RIGHT;
            default -> isReadOnly ? PoolState.REPLICA : PoolState.FENCED;
        };
        return new ProbeResult(state, isReadOnly, reply.substring(2));
    }

    ProbeResult with(PoolState other) {
        return new ProbeResult(other, isReadOnly, database);
    }
}
