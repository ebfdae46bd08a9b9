package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("full")
class MariaDbDataSourceTest extends MySqlDataSourceContract {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

    private static MySqlGuardDatabase shared;

    MariaDbDataSourceTest() {
        super(shared, Driver.MARIADB);
    }

    @BeforeAll
    static void create() {
        shared = MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
    }

    @Test
    void aDriverThatReplacesItsSessionCommitsNothingUnchecked() { // W3
        DataSource failover = JdbcFencingGuard.create(new DriverManagerDataSource(
                        shared.user().jdbcUrl().replace("jdbc:mariadb:", "jdbc:mariadb:sequential:")))
                .dataSource();

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = failover.getConnection()) {
                        long session = connection
                                .unwrap(org.mariadb.jdbc.Connection.class)
                                .getThreadId();
                        connection.setAutoCommit(false);
                        PreparedStatement add = connection.prepareStatement(Writer.sql(resource));
                        connection.createStatement().execute("SELECT 1");
                        database.kill(session);
                        database.awaitEnded(session);
                        overtake(lease);
                        add.execute();
                        connection.commit();
                    }
                }))
                .isInstanceOfAny(FencingException.class, SQLException.class);
        assertThat(amount()).isZero();
    }
}
