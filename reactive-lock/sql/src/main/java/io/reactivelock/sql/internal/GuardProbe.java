package io.reactivelock.sql.internal;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The queries with which Spring and Quarkus find out whether a connection can be fenced, and how far it lags. */
public final class GuardProbe {
    /**
     * Both probes return one string: a read-only mode, an access level and the database name. The modes are 0
     * (writable), 1 (server), 2 (PostgreSQL session) and 3 (MySQL session). The levels are 0 (no schema), 1 (no
     * privileges), 2 (read access) and 3 (write access). The mode of the current transaction does not count, because
     * pgjdbc derives it from the flag.
     */
    private static final String POSTGRES_PROBE = """
            SELECT pg_catalog.concat(CASE WHEN pg_catalog.pg_is_in_recovery() THEN 1
                WHEN pg_catalog.current_setting('default_transaction_read_only')::pg_catalog.bool THEN 2 ELSE 0 END,
              CASE WHEN guard IS NULL THEN 0 WHEN pg_catalog.has_table_privilege(guard, 'UPDATE') THEN 3
                WHEN pg_catalog.has_table_privilege(guard, 'SELECT') THEN 2 ELSE 1 END, pg_catalog.current_database())
            FROM pg_catalog.to_regclass('fencing_guard') AS guard""";

    /**
     * {@code information_schema} lists only the objects on which the user has a privilege. MariaDB skips the first
     * versioned comment, and MySQL the second. MariaDB 11.1 has renamed the variable.
     */
    private static final String MYSQL_PROBE = """
            SELECT CONCAT(CASE WHEN CAST(@@global.read_only AS CHAR) NOT IN ('0', 'OFF') OR @@global.innodb_read_only THEN '1'
                WHEN FALSE /*!50720 OR @@session.transaction_read_only */ /*M! OR EXISTS (
                  SELECT 1 FROM information_schema.session_variables
                  WHERE variable_name IN ('TX_READ_ONLY', 'TRANSACTION_READ_ONLY') AND variable_value = 'ON') */
                THEN '3' ELSE '0' END,
              CASE WHEN NOT EXISTS (SELECT 1 FROM information_schema.tables
                  WHERE table_schema = DATABASE() AND table_name = 'fencing_guard') THEN '0'
                WHEN EXISTS (SELECT 1 FROM information_schema.routines
                  WHERE routine_schema = DATABASE() AND routine_name = 'fencing_guard_advance') THEN '3'
                ELSE '2' END, COALESCE(DATABASE(), ''))""";

    private GuardProbe() {}

    /** What makes a connection read-only. */
    public enum ReadOnly {
        NO,
        /** Only the JDBC flag, which is a hint. Depending on the driver, the server still accepts writes. */
        FLAG,
        /** The server rejects the session's writes, unless a transaction is declared READ WRITE. */
        SESSION,
        /** The server is a standby, or is read-only as a whole. */
        SERVER
    }

    /** What the user may do with the guard's schema, in the order of the probe's levels. */
    public enum Access {
        NO_SCHEMA,
        NONE,
        READ,
        WRITE
    }

    /** What the probe has found. */
    public record Result(ReadOnly readOnly, Access access, String database) {
        public boolean canReadFences() {
            return access == Access.READ || access == Access.WRITE;
        }

        /** Returns whether the database has the guard's schema, and may lag behind the one that a holder writes to. */
        public boolean mayLag() {
            return canReadFences() ? readOnly != ReadOnly.NO : access == Access.NONE && readOnly == ReadOnly.SERVER;
        }
    }

    /**
     * Parses the value that the {@linkplain #query probe} has returned.
     *
     * @param isFlagged whether the pool marks its connections as read-only
     */
    public static Result parse(String reply, boolean isFlagged) {
        Access access = Access.values()[reply.charAt(1) - '0'];
        ReadOnly readOnly = switch (reply.charAt(0)) {
            case '0' -> isFlagged ? ReadOnly.FLAG : ReadOnly.NO;
            case '1' -> ReadOnly.SERVER;
            case '2' -> ReadOnly.SESSION;
            // MySQL's checks work in a read-only session, so it is fenced unless its pool is meant for reads.
            default -> access == Access.WRITE && !isFlagged ? ReadOnly.NO : ReadOnly.SESSION;
        };
        return new Result(readOnly, access, reply.substring(2));
    }

    /** Returns the SQL that reads a lock's token on a replica, as a string. The guard's own calls reject replicas. */
    public static String tokenQuery(String product, String lock) {
        String name = HexFormat.of().formatHex(lock.getBytes(StandardCharsets.UTF_8));
        return "SELECT concat(coalesce(max(token), 0)) FROM fencing_guard WHERE resource = "
                + (ProductNames.isMySql(product.toLowerCase(Locale.ROOT))
                                ? "x'%s'"
                                : "convert_from(decode('%s', 'hex'), 'UTF8')")
                        .formatted(name);
    }

    /** Returns the probe's SQL for a database product, or null if the guard does not support it. */
    public static @Nullable String query(String product) {
        String name = product.toLowerCase(Locale.ROOT);
        if (ProductNames.isMySql(name)) {
            return MYSQL_PROBE;
        }
        return name.contains("postgresql") ? POSTGRES_PROBE : null;
    }
}
