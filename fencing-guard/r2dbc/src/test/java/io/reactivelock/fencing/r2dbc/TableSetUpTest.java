package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The privileges and the minimum size that PostgreSQL's script gives the guard's tables. */
class TableSetUpTest {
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

    private final Database database = Database.create(POSTGRES.server());
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(database.factory(), GuardContract.PATIENT);

    @ParameterizedTest
    @ValueSource(strings = {"fencing_guard", "fencing_guard_operation"})
    void revokesThePrivilegesOfSupabasesApi(String table) {
        database.execute(API_ROLES);
        database.execute("GRANT ALL ON " + table + " TO anon, authenticated");
        String roles = "SELECT count(*) FROM unnest('{anon,authenticated}'::text[]) AS api"
                + " WHERE has_table_privilege(api, '" + table + "', 'SELECT, INSERT, UPDATE, DELETE')";
        assertThat(database.number(roles)).isEqualTo(2);

        guard.createSchema().block(PATIENCE);

        assertThat(database.number(roles)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"fencing_guard, 2", "fencing_guard_operation, 0"})
    void plansAnIndexScanOfASmallTable(String table, long rows) {
        guard.advance("a", Database.token(1)).block(PATIENCE);
        database.execute(PLAN);

        database.execute("VACUUM ANALYZE " + table);

        String lookUp = "SELECT * FROM " + table + " WHERE resource = ''a''";
        assertThat(database.number("SELECT count(*) FROM plan('" + lookUp + "') WHERE plan ~ 'Index Cond'"))
                .isOne();
        assertThat(database.number("SELECT count(*) FROM " + table)).isEqualTo(rows);
    }
}
