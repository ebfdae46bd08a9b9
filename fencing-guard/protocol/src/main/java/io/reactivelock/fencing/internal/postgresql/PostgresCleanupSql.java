package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.CleanupSql;

/**
 * Builds the calls of the steps that {@code fencing_guard3_clean} consists of. The arguments are literals, so a pooler
 * needs no support for prepared statements.
 */
record PostgresCleanupSql(PostgresDialect dialect) implements CleanupSql {
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    @Override
    public String probe() {
        return "DELETE FROM fencing_guard WHERE false";
    }

    @Override
    public String begin(long age) {
        return "SELECT COALESCE(fencing_guard_begin_cleaning(" + cutoff(age) + "), 0)";
    }

    @Override
    public String batch(long age, long upTo, String after) {
        String name = "pg_catalog.convert_from(pg_catalog.decode('" + after + "', 'hex'), 'UTF8')";
        return "SELECT pg_catalog.concat(p_deleted, ':', pg_catalog.encode(pg_catalog.convert_to(p_after, 'UTF8'), 'hex'))"
                + " FROM fencing_guard_clean_batch(" + cutoff(age) + ", " + upTo + "::bigint, " + name + ", 0::bigint)";
    }

    private static String cutoff(long age) {
        return "pg_catalog.now() OPERATOR(pg_catalog.-) pg_catalog.make_interval(secs => " + age + ")";
    }

    @Override
    public boolean lacksPrivilege(Throwable error) {
        return INSUFFICIENT_PRIVILEGE.equals(dialect.state(error));
    }

    @Override
    public String grants() {
        return "GRANT DELETE ON fencing_guard TO <user>;"
                + " GRANT EXECUTE ON FUNCTION fencing_guard_clean(interval) TO <user>";
    }
}
