package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class GaleraClusterTest {
    private static final int DEADLOCK = 1213;

    @RegisterExtension
    static final MySqlExtension GALERA = MySqlExtension.ofGalera();

    @Test
    @DisplayName("both nodes take writes, and the later commit of two writes to one row fails")
    void theLaterOfTwoConflictingCommitsFails() throws SQLException {
        try (GaleraCluster cluster = GaleraCluster.start()) {
            List<MySqlDatabase> nodes = cluster.newDatabase();
            nodes.get(0).execute("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (1, 0)");
            cluster.awaitReplication();

            try (Connection loser = nodes.get(0).connect();
                    Statement statement = loser.createStatement()) {
                loser.setAutoCommit(false);
                statement.execute("UPDATE t SET n = 1");
                nodes.get(1).execute("UPDATE t SET n = 2");

                assertThatThrownBy(loser::commit)
                        .isInstanceOfSatisfying(
                                SQLException.class,
                                e -> assertThat(e.getErrorCode()).isEqualTo(DEADLOCK));
            }
            cluster.awaitReplication();
            assertThat(nodes.get(0).execute("SELECT n FROM t")).containsExactly("2");
        }
    }
}
