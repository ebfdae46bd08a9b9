package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The privileges and the minimum size that the script gives the tables of the locks. */
class PostgresTableSetUpTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final String API_ROLES = """
            DO $$ BEGIN
                CREATE ROLE anon NOLOGIN;
                CREATE ROLE authenticated NOLOGIN;
            EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL; END $$""";

    private static final String PLAN = """
            CREATE FUNCTION plan(query text) RETURNS SETOF text LANGUAGE plpgsql
            AS $$ BEGIN RETURN QUERY EXECUTE 'EXPLAIN ' || query; END $$""";

    @AutoClose
    private final PostgresFixture fixture = new PostgresFixture(POSTGRES.server());

    @Test
    void revokesThePrivilegesOfSupabasesApi() {
        fixture.execute(API_ROLES);
        fixture.execute("GRANT ALL ON ALL TABLES IN SCHEMA " + fixture.schema + " TO anon, authenticated");
        String grants = "SELECT count(*)::text FROM pg_class, unnest('{anon,authenticated}'::text[]) AS api"
                + " WHERE relkind = 'r' AND relnamespace = '" + fixture.schema + "'::regnamespace"
                + " AND has_table_privilege(api, oid, 'SELECT, INSERT, UPDATE, DELETE')";
        assertThat(fixture.query(grants)).isEqualTo("10");

        fixture.otherBackend().createSchema().block(PATIENCE);

        assertThat(fixture.query(grants)).isEqualTo("0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "_waiter", "_note", "_limit", "_permit"})
    void plansAnIndexScanOfASmallTable(String suffix) {
        String table = "reactive_lock" + suffix;
        fixture.execute(PLAN);

        fixture.execute("VACUUM ANALYZE " + table);

        String lookUp = "SELECT * FROM " + table + " WHERE name = ''a''";
        assertThat(fixture.query("SELECT string_agg(plan, ' ') FROM plan('" + lookUp + "')"))
                .contains("Index Cond");
        assertThat(fixture.query("SELECT count(*)::text FROM " + table)).isEqualTo("0");
        assertThat(fixture.query("SELECT (pg_relation_size('" + table + "') >= 32 * 8192)::text"))
                .isEqualTo("true");
    }
}
