package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlStatementParserTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT count(*) FROM item WHERE sku IN (1, 2)        | READ
            SELECT 'a; COMMIT; update(' # ; DELETE               | READ
            SELECT * FROM item FOR UPDATE                        | QUERY
            SELECT RELEASE_LOCK('job')                           | READ
            SELECT RELEASE_LOCK(sell(1))                         | QUERY
            SELECT shop.release_lock('job')                      | QUERY
            SELECT my_release_lock('job')                        | QUERY
            SELECT `count`(1)                                    | QUERY
            SET @n = (SELECT * FROM next_number)                 | QUERY
            insert into item values (1)                          | WRITE
            DELETE FROM item; COMMIT                             | WRITE COMMIT
            /*! DELETE FROM item WHERE 1 IN */ (SELECT 1)        | PROCEDURE
            SELECT '\\'; COMMIT; -- '                            | PROCEDURE
            CALL sell(1)                                         | PROCEDURE
            TRUNCATE item                                        | PROCEDURE
            CREATE PROCEDURE p() BEGIN DO 1; ROLLBACK; END       | PROCEDURE
            START TRANSACTION READ ONLY                          | BEGIN
            COMMIT AND CHAIN                                     | COMMIT BEGIN
            ROLLBACK TO SAVEPOINT a                              | SETTING
            SET @old_autocommit = @@autocommit                   | SETTING
            SET @@session.autocommit = ON                        | AUTO_COMMIT_ON
            SET autocommit = 0                                   | AUTO_COMMIT_OFF
            SET @a = 1, autocommit = @old                        | UNCHECKABLE
            /* import */ LOCK TABLES item WRITE                  | UNCHECKABLE
            /*!40000 LOCK TABLES item WRITE */                   | UNCHECKABLE
            SET TRANSACTION READ ONLY                            | MODE
            USE tenant                                           | SCHEMA
            """)
    void findsTheKindOfEachStatement(String sql, String kinds) {
        assertThat(MySqlStatementParser.read(UserStatement.NONE, sql).kinds())
                .containsExactlyInAnyOrderElementsOf(Stream.of(kinds.split(" ", -1))
                        .map(StatementKind::valueOf)
                        .toList());
    }

    @Test
    void readsAHugeStatement() {
        String huge = "/* a */ ".repeat(200_000) + "SELECT " + "a".repeat(1_000_000);

        assertThat(MySqlStatementParser.read(UserStatement.NONE, huge).weight()).isEqualTo(StatementKind.READ);
    }

    @Test
    void qualifiesTheGuardsNamesAndLeavesAUsersLiteral() {
        String sql = "UPDATE item SET note = 'FROM fencing_guard' WHERE (SELECT fencing_guard_x(1) FROM fencing_guard)";

        assertThat(StatementText.qualified(
                        sql, MySqlStatementParser.readings(sql).get(0), "shop"))
                .isEqualTo("UPDATE item SET note = 'FROM fencing_guard'"
                        + " WHERE (SELECT shop.fencing_guard_x(1) FROM shop.fencing_guard)");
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
        assertThat(MySqlStatementParser.endsTransaction(sql)).isEqualTo(ends);
    }
}
