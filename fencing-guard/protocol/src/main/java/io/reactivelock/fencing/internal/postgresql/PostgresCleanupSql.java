package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.fence.CleanupSql;

/** Builds the statements of a cleanup. Their arguments are literals, so a pooler needs no prepared statements. */
record PostgresCleanupSql() implements CleanupSql {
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
        return "SELECT pg_catalog.concat(p_deleted, ':', pg_catalog.encode(pg_catalog.convert_to(p_after, 'UTF8'), 'hex'))"
                + " FROM fencing_guard_clean_batch(" + cutoff(age) + ", " + upTo + "::bigint, " + text(after)
                + ", 0::bigint)";
    }

    @Override
    public String highestBelowYoung(long age) {
        return "SELECT COALESCE(pg_catalog.max(token), 0) FROM fencing_guard WHERE resource OPERATOR(pg_catalog.<>) ''"
                + " AND advanced_at OPERATOR(pg_catalog.<) (" + cutoff(age) + ") AND token OPERATOR(pg_catalog.<) ("
                + "SELECT COALESCE(pg_catalog.min(token) FILTER (WHERE (token OPERATOR(pg_catalog./) 1000000)"
                + " OPERATOR(pg_catalog.>=) pg_catalog.date_part('epoch', " + cutoff(age) + ")), pg_catalog.max(token))"
                + " FROM fencing_guard WHERE resource OPERATOR(pg_catalog.<>) ''"
                + " AND advanced_at OPERATOR(pg_catalog.>=) (" + cutoff(age) + "))";
    }

    @Override
    public String raiseFloor(long token) {
        return "UPDATE fencing_guard SET token = " + token + " WHERE resource OPERATOR(pg_catalog.=) ''"
                + " AND token OPERATOR(pg_catalog.<) " + token;
    }

    @Override
    public String countFloor(long age) {
        return "SELECT pg_catalog.count(*) FROM fencing_guard WHERE resource OPERATOR(pg_catalog.=) ''"
                + " AND advanced_at OPERATOR(pg_catalog.<) (" + cutoff(age) + ")";
    }

    @Override
    public String countOutside(long minToken, long maxToken) {
        return "SELECT pg_catalog.count(*) FROM fencing_guard WHERE resource OPERATOR(pg_catalog.<>) ''"
                + " AND (token OPERATOR(pg_catalog.<) " + minToken + " OR token OPERATOR(pg_catalog.>) " + maxToken
                + ")";
    }

    @Override
    public String nextWithToken(String tokens, long age, String after) {
        return "SELECT COALESCE((SELECT pg_catalog.encode(pg_catalog.convert_to(resource, 'UTF8'), 'hex')"
                + " FROM fencing_guard WHERE resource OPERATOR(pg_catalog.>) " + text(after)
                + " AND token OPERATOR(pg_catalog.=) ANY ('{" + tokens + "}'::pg_catalog.int8[])"
                + " AND advanced_at OPERATOR(pg_catalog.<) (" + cutoff(age) + ") ORDER BY resource LIMIT 1), '')";
    }

    @Override
    public String refresh(String name) {
        return "UPDATE fencing_guard SET advanced_at = pg_catalog.now() WHERE resource OPERATOR(pg_catalog.=) "
                + text(name);
    }

    private static String text(String hex) {
        return "pg_catalog.convert_from(pg_catalog.decode('" + hex + "', 'hex'), 'UTF8')";
    }

    private static String cutoff(long age) {
        return "pg_catalog.now() OPERATOR(pg_catalog.-) pg_catalog.make_interval(secs => " + age + ")";
    }

    @Override
    public String grants() {
        return "GRANT DELETE ON fencing_guard TO <user>;"
                + " GRANT EXECUTE ON FUNCTION fencing_guard_clean(interval) TO <user>";
    }
}
