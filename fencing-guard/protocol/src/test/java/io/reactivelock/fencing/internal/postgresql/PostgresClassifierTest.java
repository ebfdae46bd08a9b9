package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PostgresClassifierTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT count(*) FROM item WHERE sku IN (1, 2)        | READ
            /* report /* nested */ */ select (1);                | READ
            SELECT 'a; COMMIT; update(', $x$; DELETE $x$         | READ
            SELECT E'\\'; DELETE FROM item; --'                  | READ
            SELECT * FROM item FOR UPDATE                        | QUERY
            SELECT * FROM item FOR NO KEY UPDATE                 | QUERY
            SELECT pg_advisory_unlock(5)                         | READ
            SELECT pg_advisory_unlock_shared(5, 6)               | READ
            SELECT pg_advisory_unlock(sell(1))                   | QUERY
            SELECT release_lock('job')                           | QUERY
            SELECT sell(1)                                       | QUERY
            SELECT shop.count(1)                                 | QUERY
            SELECT "count"(1)                                    | QUERY
            WITH gone AS (DELETE FROM item) SELECT 1             | WRITE
            EXPLAIN ANALYZE EXECUTE sell                         | WRITE
            SELECT 1; DELETE FROM item                           | READ WRITE
            DELETE FROM item; /* done */ END                     | WRITE COMMIT
            SELECT '\\'; COMMIT; --'                             | READ COMMIT
            SELECT '\\''; COMMIT; --'                            | READ COMMIT
            CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END | WRITE
            CALL sell(1)                                         | PROCEDURE
            /* nightly */ CREATE INDEX CONCURRENTLY ON item (sku) | MAINTENANCE
            REPACK (CONCURRENTLY) item                           | MAINTENANCE
            REFRESH MATERIALIZED VIEW CONCURRENTLY shelf         | WRITE
            ROLLBACK AND CHAIN                                   | ROLLBACK BEGIN
            ROLLBACK TO SAVEPOINT a                              | SETTING
            PREPARE TRANSACTION 'a'                              | COMMIT
            SET TRANSACTION READ ONLY                            | MODE
            SET LOCAL search_path = tenant                       | SCHEMA
            """)
    void findsTheKindOfEachStatement(String sql, String kinds) {
        assertThat(PostgresClassifier.read(UserStatement.NONE, sql).kinds())
                .containsExactlyInAnyOrderElementsOf(Stream.of(kinds.split(" ", -1))
                        .map(StatementKind::valueOf)
                        .toList());
    }

    @Test
    void readsAHugeStatement() {
        String huge = "/* a */ ".repeat(200_000) + "SELECT " + "a".repeat(1_000_000);

        assertThat(PostgresClassifier.read(UserStatement.NONE, huge).weight()).isEqualTo(StatementKind.READ);
    }

    @Test
    void qualifiesTheGuardsNamesAndLeavesAUsersLiteral() {
        String sql = "UPDATE item SET note = 'FROM fencing_guard' WHERE (SELECT fencing_guard_x(1) FROM fencing_guard)";

        assertThat(StatementText.qualified(sql, PostgresClassifier.code(sql, false), "shop"))
                .isEqualTo("UPDATE item SET note = 'FROM fencing_guard'"
                        + " WHERE (SELECT shop.fencing_guard_x(1) FROM shop.fencing_guard)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            COMMIT                                   | true
            /* done */ commit and chain              | true
            ROLLBACK                                 | true
            UPDATE a SET b = 1; COMMIT;              | true
            BEGIN                                    | false
            CREATE TABLE a (b int)                   | false
            TRUNCATE a                               | false
            ROLLBACK WORK TO SAVEPOINT a             | false
            CREATE TEMPORARY TABLE a (b int)         | false
            BEGIN NOT ATOMIC DO 1; END               | false
            INSERT INTO a VALUES ('first; commit')   | false
            """)
    void recognisesTheEndOfATransaction(String sql, boolean ends) {
        assertThat(StatementText.endsTransaction(sql)).isEqualTo(ends);
    }
}
