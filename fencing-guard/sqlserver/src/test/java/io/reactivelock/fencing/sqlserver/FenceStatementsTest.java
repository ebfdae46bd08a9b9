package io.reactivelock.fencing.sqlserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import net.sf.jsqlparser.parser.CCJSqlParserUtil;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks the syntax of the SQL without a server. */
class FenceStatementsTest {
    @Test
    @DisplayName("A parser accepts each statement, after the removal of the table hints that it does not support")
    void everyStatementParsesWithoutItsTableHints() {
        for (String sql : List.of(
                FenceStatements.RAISE,
                FenceStatements.REPLACE,
                FenceStatements.BEGIN,
                FenceStatements.READ,
                FenceStatements.CHECK)) {
            assertThat(sql).contains("@resource");
            assertThatCode(() -> CCJSqlParserUtil.parse(sql.replaceAll(" WITH \\((UPDLOCK|ROWLOCK|, )+\\)", "")))
                    .as(sql)
                    .doesNotThrowAnyException();
        }
    }
}
