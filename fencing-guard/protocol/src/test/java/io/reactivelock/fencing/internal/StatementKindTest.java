package io.reactivelock.fencing.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatementKindTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT count(*) FROM item WHERE sku IN (1, 2)    | READ       | READ
            /* report */ select (1);                         | READ       | READ
            SELECT * FROM item FOR UPDATE                    | QUERY      | QUERY
            SELECT sell(1)                                   | QUERY      | QUERY
            SELECT shop.count(1)                             | QUERY      | QUERY
            WITH gone AS (DELETE FROM item) SELECT 1         | WRITE      | WRITE
            EXPLAIN ANALYZE UPDATE item SET units = 0        | WRITE      | WRITE
            insert into item values (1)                      | WRITE      | WRITE
            SELECT 1; DELETE FROM item                       | WRITE      | COMMITTING
            DELETE FROM item; COMMIT                         | COMMITTING | COMMITTING
            /*! DELETE FROM item WHERE 1 IN */ (SELECT 1)    | WRITE      | COMMITTING
            CALL sell(1)                                     | WRITE      | COMMITTING
            CREATE INDEX CONCURRENTLY ON item (sku)          | OUTSIDE    | COMMITTING
            COMMIT                                           | CONTROL    | CONTROL
            SET autocommit = 1                               | READ       | CONTROL
            """)
    void countsAsAWriteUnlessItIsPlainlyARead(String sql, StatementKind onPostgres, StatementKind onMySql) {
        assertThat(StatementKind.of(sql, false)).isEqualTo(onPostgres);
        assertThat(StatementKind.of(sql, true)).isEqualTo(onMySql);
    }

    @Test
    void readsAHugeStatement() {
        String padding = "/* a */ ".repeat(200_000);
        assertThat(StatementKind.of(padding + "SELECT " + "a".repeat(1_000_000), false))
                .isEqualTo(StatementKind.READ);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            COMMIT                                   | true  | true
            /* done */ commit and chain              | true  | true
            ROLLBACK                                 | true  | true
            UPDATE a SET b = 1; COMMIT;              | true  | true
            BEGIN                                    | false | true
            CREATE TABLE a (b int)                   | false | true
            TRUNCATE a                               | false | true
            ROLLBACK WORK TO SAVEPOINT a             | false | false
            CREATE TEMPORARY TABLE a (b int)         | false | false
            BEGIN NOT ATOMIC DO 1; END               | false | false
            INSERT INTO a VALUES ('first; commit')   | false | false
            """)
    void recognisesTheEndOfATransaction(String sql, boolean onPostgres, boolean onMySql) {
        assertThat(StatementKind.endsTransaction(sql, false)).isEqualTo(onPostgres);
        assertThat(StatementKind.endsTransaction(sql, true)).isEqualTo(onMySql);
    }
}
