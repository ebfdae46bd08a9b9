package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.StatementKind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlStatementsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT count(*) FROM item WHERE sku IN (1, 2)    | READ
            /* report */ select (1);                         | READ
            SELECT * FROM item FOR UPDATE                    | QUERY
            SELECT sell(1)                                   | QUERY
            SELECT shop.count(1)                             | QUERY
            WITH gone AS (DELETE FROM item) SELECT 1         | WRITE
            EXPLAIN ANALYZE UPDATE item SET units = 0        | WRITE
            insert into item values (1)                      | WRITE
            SELECT 1; DELETE FROM item                       | COMMITTING
            DELETE FROM item; COMMIT                         | COMMITTING
            /*! DELETE FROM item WHERE 1 IN */ (SELECT 1)    | COMMITTING
            CALL sell(1)                                     | COMMITTING
            CREATE INDEX CONCURRENTLY ON item (sku)          | COMMITTING
            COMMIT                                           | CONTROL
            SET autocommit = 1                               | CONTROL
            """)
    void countsAsAWriteUnlessItIsPlainlyARead(String sql, StatementKind kind) {
        assertThat(MySqlStatements.kindOf(sql)).isEqualTo(kind);
    }

    @Test
    void readsAHugeStatement() {
        String padding = "/* a */ ".repeat(200_000);
        assertThat(MySqlStatements.kindOf(padding + "SELECT " + "a".repeat(1_000_000)))
                .isEqualTo(StatementKind.READ);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            COMMIT                                   | true
            /* done */ commit and chain              | true
            ROLLBACK                                 | true
            UPDATE a SET b = 1; COMMIT;              | true
            BEGIN                                    | true
            CREATE TABLE a (b int)                   | true
            TRUNCATE a                               | true
            ROLLBACK WORK TO SAVEPOINT a             | false
            CREATE TEMPORARY TABLE a (b int)         | false
            BEGIN NOT ATOMIC DO 1; END               | false
            INSERT INTO a VALUES ('first; commit')   | false
            """)
    void recognisesTheEndOfATransaction(String sql, boolean ends) {
        assertThat(MySqlStatements.endsTransaction(sql)).isEqualTo(ends);
    }
}
