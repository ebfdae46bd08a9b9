package io.reactivelock.quarkus.internal;

import io.quarkus.liquibase.LiquibaseFactory;
import io.reactivelock.sql.internal.MigrationSession;
import jakarta.annotation.Priority;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InterceptorBinding;
import jakarta.interceptor.InvocationContext;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.database.Database;
import liquibase.database.jvm.JdbcConnection;

/**
 * Lets Liquibase write to enforced tables, through the pool or with its own user. Quarkus has no customizer for it, so
 * this class intercepts the creation of its factories.
 */
@Interceptor
@LiquibaseSessions.Creation
@Priority(Interceptor.Priority.LIBRARY_BEFORE)
class LiquibaseSessions {
    /** Marks a method that creates the factory of the datasource in its first parameter. */
    @InterceptorBinding
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Creation {}

    @AroundInvoke
    Object replace(InvocationContext creation) throws Exception {
        return new MarkingFactory((LiquibaseFactory) creation.proceed(), (DataSource) creation.getParameters()[0]);
    }

    private static final class MarkingFactory extends LiquibaseFactory {
        private final DataSource source;

        MarkingFactory(LiquibaseFactory original, DataSource source) {
            super(original.getConfiguration(), source, original.getDataSourceName());
            this.source = source;
        }

        @Override
        public Liquibase createLiquibase() {
            Liquibase liquibase = super.createLiquibase();
            Database database = liquibase.getDatabase();
            Connection connection = ((JdbcConnection) database.getConnection()).getUnderlyingConnection();
            try {
                if (!connection.getAutoCommit()) {
                    connection.commit(); // a rollback of Liquibase's first queries would otherwise undo the mark
                }
                database.setConnection(new JdbcConnection(MigrationSession.mark(source, connection, () -> {})));
            } catch (SQLException e) {
                throw new IllegalStateException("Could not mark the session of Liquibase as a migration's", e);
            }
            return liquibase;
        }
    }
}
