package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import javax.transaction.xa.XAException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JtaCommitTest {
    @ParameterizedTest
    @CsvSource({
        "commit, 08006, true",
        "commit, 57P01, true",
        "commit, 40003, true",
        "commit, HY000, true",
        "commit, , true",
        "commit, 40001, false",
        "commit, 23505, false",
        "commit, P0001, false",
        "rollback, 08006, false"
    })
    void aFailedCommitIsUnknownUnlessTheServerHasRejectedIt(String step, @Nullable String state, boolean isUnknown) {
        XAException report =
                new XAException(step.equals("commit") ? XAException.XA_RBROLLBACK : XAException.XAER_RMERR);
        report.initCause(new SQLException("failed", state));

        assertThat(JtaCommit.isUnconfirmedCommit(report)).isEqualTo(isUnknown);
    }
}
