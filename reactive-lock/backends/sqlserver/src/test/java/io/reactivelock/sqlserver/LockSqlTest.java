package io.reactivelock.sqlserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.sf.jsqlparser.JSQLParserException;
import net.sf.jsqlparser.parser.CCJSqlParserUtil;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks the syntax and the parameters of the SQL, without a server. */
class LockSqlTest {
    private static final Pattern PARAMETER = Pattern.compile("@(\\w+)");

    private static final Pattern HINTS = Pattern.compile(" WITH \\((UPDLOCK|ROWLOCK|, )+\\)");

    private static final Map<String, Set<String>> STATEMENTS = Map.of(
            LockSql.TAKE,
            Set.of("name", "holder", "above", "millis"),
            LockSql.TAKE_FIRST,
            Set.of("name", "holder", "above", "millis"),
            LockSql.LOOK,
            Set.of("name"),
            LockSql.RELEASE,
            Set.of("name", "holder"),
            LockSql.IF_READ_ONLY,
            Set.of(),
            LockSql.INSPECT,
            Set.of("name"),
            LockSql.LIST,
            Set.of("first", "below"),
            LockSql.REVOKE,
            Set.of("name", "token", "holder", "standIn"),
            LockSql.RELEASE_REVOKED,
            Set.of("name", "token", "standIn"),
            LockSql.renew(2),
            Set.of("name0", "holder0", "millis0", "name1", "holder1", "millis1"));

    @Test
    @DisplayName("A parser accepts each statement without its table hints, and refuses a broken one")
    void eachStatementParses() {
        for (String sql : STATEMENTS.keySet()) {
            assertThatCode(() -> parse(sql)).as(sql).doesNotThrowAnyException();
        }
        assertThatThrownBy(() -> parse(LockSql.TAKE.replace(" END,", ","))).isInstanceOf(JSQLParserException.class);
    }

    /** Removes the hints, because the parser knows only NOLOCK and INDEX. */
    private static void parse(String sql) throws JSQLParserException {
        CCJSqlParserUtil.parse(HINTS.matcher(sql).replaceAll(""));
    }

    @Test
    @DisplayName("Each statement has the parameters that the backend binds")
    void eachStatementHasTheBoundParameters() {
        STATEMENTS.forEach((sql, expected) -> {
            Set<String> found = new TreeSet<>();
            Matcher matcher = PARAMETER.matcher(sql);
            while (matcher.find()) {
                found.add(matcher.group(1));
            }
            assertThat(found).as(sql).isEqualTo(expected);
        });
    }
}
