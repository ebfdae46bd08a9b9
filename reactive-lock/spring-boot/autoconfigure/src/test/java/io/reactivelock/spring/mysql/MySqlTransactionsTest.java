package io.reactivelock.spring.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.StaleTokenException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("An application on MySQL or MariaDB that checks every transaction")
@Tag("nightly")
class MySqlTransactionsTest extends MySqlShopTest {
    @Override
    boolean checksEveryTransaction() {
        return true;
    }

    @Test
    @DisplayName("E17: writes to an enforced table without a repository")
    void writesToAnEnforcedTableWithoutARepository() {
        inTransaction(() -> bypass(3));

        assertThat(stored()).isEqualTo("3 0");
    }

    @Test
    @DisplayName("checks plain statements after a commit by the work")
    void rollsBackStatementsAfterACommitByTheWork() {
        assertThatThrownBy(
                        () -> inTransaction(() -> run("COMMIT").then(overtake()).then(note())))
                .isInstanceOf(StaleTokenException.class);

        assertThat(stored()).isEqualTo("20 0");
    }
}
