package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MySqlWriteTest {
    @Test
    void findsAConditionThatStartsWithAVariable() {
        assertThat(MySqlWrite.parse("DELETE FROM t WHERE@limit OR @@port").fenced())
                .startsWith("DELETE FROM t WHERE (@limit OR @@port) AND (SELECT token=?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM t WHERE SELECT TRUE",
                "DELETE FROM t WHERE (SELECT TRUE) UNION (SELECT TRUE)",
                "DELETE FROM t WHERE TRUE\u0001",
            })
    void addsNoConditionThatWouldMakeAnInvalidStatementValid(String sql) {
        assertThat(MySqlWrite.parse(sql).isPlain()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM t /* ' */; COMMIT; DELETE FROM u",
                "DELETE FROM t # '\n; /*! COMMIT */",
                "UPDATE t SET a = 'it\\'s'; DROP TABLE u",
                "UPDATE t SET a = 'C:\\'; COMMIT",
                "UPDATE t SET a = 1 /**/; COMMIT; '",
            })
    void rejectsAFurtherStatementThatCouldEndTheTransaction(String sql) { // E5
        assertThatIllegalArgumentException()
                .isThrownBy(() -> MySqlWrite.parse(sql))
                .withMessageContaining("must be one statement");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET a = 'it\\'s; it\\'s'",
                "UPDATE t SET a = 'C:\\', b = 'x; y'",
                "UPDATE t SET a = 1 /* ; COMMIT */; -- the end",
            })
    void acceptsASemicolonThatStartsNoStatement(String sql) {
        assertThat(MySqlWrite.parse(sql).sql()).isEqualTo(sql);
    }
}
