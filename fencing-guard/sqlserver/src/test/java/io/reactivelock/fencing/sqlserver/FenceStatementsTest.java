package io.reactivelock.fencing.sqlserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import net.sf.jsqlparser.parser.CCJSqlParserUtil;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** What can be said of the SQL without a server. */
class FenceStatementsTest {
    @Test
    @DisplayName("A parser reads each statement, but for the table hints, of which it knows none")
    void isRead() {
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
