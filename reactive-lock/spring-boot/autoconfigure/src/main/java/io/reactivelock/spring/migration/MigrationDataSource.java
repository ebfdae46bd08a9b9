package io.reactivelock.spring.migration;

import io.reactivelock.spring.internal.databases.GuardSchema;
import io.reactivelock.sql.internal.GuardProbe;
import io.reactivelock.sql.internal.MigrationSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Makes each connection of a migration tool a {@link MigrationSession}. */
final class MigrationDataSource extends DelegatingDataSource {
    private final ConfigurableListableBeanFactory beans;

    MigrationDataSource(DataSource target, ConfigurableListableBeanFactory beans) {
        super(target);
        this.beans = beans;
    }

    /** Returns false if the database is known to be a product that has no enforced tables. Borrows a connection. */
    static boolean mayBeNeededFor(DataSource source) {
        try (Connection connection = source.getConnection()) {
            return GuardProbe.query(connection.getMetaData().getDatabaseProductName()) != null;
        } catch (SQLException | RuntimeException unreachable) { // a router may have no default target
            return true;
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        return marked(super.getConnection());
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        return marked(super.getConnection(username, password));
    }

    /** The tool may have cleaned the database by the time it closes the connection. */
    private Connection marked(Connection connection) throws SQLException {
        return MigrationSession.mark(
                Objects.requireNonNull(getTargetDataSource()),
                connection,
                () -> GuardSchema.in(beans).forEach(GuardSchema::invalidate));
    }
}
