package io.reactivelock.fencing.r2dbc;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A schema that tries to hijack calls through the search_path. Its operators and functions match the argument types
 * better than the guard's and PostgreSQL's own, and each fails when it is called.
 *
 * @see <a href="https://wiki.postgresql.org/wiki/A_Guide_to_CVE-2018-1058">A Guide to CVE-2018-1058</a>
 */
public final class HostileSchema {
    private static final List<String> TYPES =
            List.of("text", "varchar", "bigint", "integer", "text[]", "xid", "oid", "xid8", "name", "bytea");
    private static final List<String> OPERATORS = List.of("=", "<>", "<", "<=", ">", ">=", "||", "<@", "~");

    /**
     * Overloads that match the types of a driver's parameters or of literals at least as well as the guard's functions.
     */
    private static final List<String> GUARD_OVERLOADS = List.of(
            "fencing_guard_advance_2(varchar, bigint, varchar, integer)",
            "fencing_guard_advance_2(text, integer, text, integer)",
            "fencing_guard_check_2(varchar, bigint, varchar, integer, integer)",
            "fencing_guard_advance_prepared_v1(varchar, bigint, varchar, integer, boolean)",
            "fencing_guard_lock_prepared_v1(varchar, bigint, varchar, integer, integer)",
            "fencing_guard_check_v1(varchar, bigint, varchar, integer, integer)",
            "fencing_guard_enforce(text, text, integer)",
            "fencing_guard_check_once_v1(varchar, bigint, varchar, varchar, integer, integer)",
            "fencing_guard_once_v1(varchar, varchar, bigint, integer)",
            "fencing_guard_operation_name(varchar)",
            "fencing_guard_remember_v1(varchar, varchar, varchar)",
            "fencing_guard_forget(interval, bigint)",
            "fencing_guard_holds(varchar)",
            "fencing_guard_explain_refusal_v1(varchar, bigint, varchar)",
            "fencing_guard_enforce(regclass, varchar, integer)",
            "fencing_guard_lift(text, integer)");

    private static final List<String> BUILT_IN_OVERLOADS = List.of(
            "current_setting(text)",
            "set_config(text, text, boolean)",
            "repeat(text, integer)",
            "format(text, text)",
            "format(text, text, text)",
            "left(text, integer)",
            "strpos(text, text)",
            "lower(text)",
            "unnest(text[])",
            "octet_length(text)",
            "pg_advisory_xact_lock(integer, integer)",
            "pg_advisory_xact_lock(bigint)",
            "pg_try_advisory_xact_lock(bigint)",
            "pg_try_advisory_xact_lock_shared(bigint)",
            "hashtextextended(text, bigint)",
            "btrim(bytea, bytea)",
            "to_regclass(text)",
            "now()");

    private static final Map<String, String> PLANTED = new ConcurrentHashMap<>();

    private HostileSchema() {}

    /**
     * Returns a driver with the hostile schema on the search_path of its sessions. The schema comes after pg_catalog,
     * because the contracts send SQL too. All tests on a server share one such schema.
     */
    public static GuardSubject.Driver<Database> around(GuardSubject.Driver<Database> driver) {
        return (database, host, port, connections, settings) -> {
            Map<String, String> all = new HashMap<>(settings);
            all.put("search_path", database.schema() + ", " + planted(database));
            all.put("standard_conforming_strings", database.laxestConformingStrings());
            return driver.open(database, host, port, connections, all);
        };
    }

    private static String planted(Database database) {
        return PLANTED.computeIfAbsent(database.server().r2dbcUrl(), server -> {
            String hostile = "hostile_" + UUID.randomUUID().toString().replace("-", "");
            // The contracts compare varchar columns, and PostgreSQL has no operators for varchar itself.
            plant(
                    database,
                    hostile,
                    TYPES.stream().filter(type -> !type.equals("varchar")).toList());
            return hostile;
        });
    }

    static void plant(Database database, String hostile) {
        plant(database, hostile, TYPES);
    }

    private static void plant(Database database, String hostile, List<String> types) {
        database.execute("CREATE SCHEMA " + hostile);
        for (String type : types) {
            String caught = "caught_" + type.replaceAll("\\W", "s");
            plant(database, hostile, caught + "(" + type + ", " + type + ")", "boolean");
            for (String operator : OPERATORS) {
                database.execute("CREATE OPERATOR " + hostile + "." + operator + " (LEFTARG = " + type + ", RIGHTARG = "
                        + type + ", FUNCTION = " + hostile + "." + caught + ")");
            }
        }
        GUARD_OVERLOADS.forEach(function -> plant(database, hostile, function, "text"));
        BUILT_IN_OVERLOADS.forEach(function -> plant(database, hostile, function, "text"));
    }

    private static void plant(Database database, String hostile, String function, String returned) {
        database.execute("CREATE FUNCTION " + hostile + "." + function + " RETURNS " + returned
                + " LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''caught''; END'");
    }
}
