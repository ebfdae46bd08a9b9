package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.session.Sql;
import java.util.List;
import org.junit.jupiter.api.Test;

class PostgresScriptTest {
    @Test
    void numbersTheParametersOfAllStatementsInOneSequence() {
        Sql sql = new PostgresScript()
                .add("BEGIN")
                .add("CALL a($1, $2)", List.of("x", 1))
                .add("CALL b($2, $1, $2)", List.of("y", 2))
                .toSql(true);

        assertThat(sql).isEqualTo(new Sql("BEGIN; CALL a($1, $2); CALL b($4, $3, $4)", List.of("x", 1, "y", 2), false));
    }

    @Test
    void doesNotPrepareTheScriptOfManyLeases() {
        PostgresScript script = new PostgresScript();
        for (int i = 0; i < 100; i++) {
            script.add("CALL a($1)", List.of(i));
        }

        assertThat(script.toSql(true).needsLiterals()).isTrue();
    }

    @Test
    void keepsOnlyTheCastsThatChangeTheTypeOfALiteral() {
        assertThat(ParameterRewriter.inline(ParameterRewriter.LEASE, List.of("item:1", 7L, "ab")))
                .isEqualTo("'item:1', 7::pg_catalog.int8, 'ab'");
        assertThat(ParameterRewriter.inline(ParameterRewriter.LEASE, List.of("item:1", 1L << 31, "ab")))
                .isEqualTo("'item:1', 2147483648, 'ab'");
    }

    @Test
    void writesAStringThatCouldEndItsLiteralAsDigits() {
        assertThat(ParameterRewriter.inline("$1", List.of("'$1\\é")))
                .isEqualTo("pg_catalog.convert_from(pg_catalog.decode('2724315cc3a9', 'hex'), 'UTF8')");
    }
}
