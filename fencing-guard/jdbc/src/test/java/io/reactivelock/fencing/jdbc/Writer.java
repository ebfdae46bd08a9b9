package io.reactivelock.fencing.jdbc;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceConfiguration;
import jakarta.persistence.Table;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The ways in which an application adds 1 to a balance. */
enum Writer {
    AUTO_COMMIT,
    TRANSACTION,
    COMMIT_BY_AUTO_COMMIT,
    COMMIT_THROUGH_A_STATEMENT,
    COMMIT_THROUGH_THE_METADATA,
    SAVEPOINT,
    UNWRAPPED_IN_A_TRANSACTION,
    TEXT_BATCH,
    PREPARED_BATCH,
    UPDATABLE_RESULT,
    JDBC_TEMPLATE,
    TRANSACTION_TEMPLATE,
    JOOQ,
    JPA;

    @Entity
    @Table(name = "balance")
    static class Balance {
        @Id
        String resource;

        long amount;
    }

    static EntityManagerFactory entities(DataSource source) {
        return new PersistenceConfiguration("shop")
                .managedClass(Balance.class)
                .property("jakarta.persistence.nonJtaDataSource", source)
                .createEntityManagerFactory();
    }

    static void addWith(EntityManagerFactory entities, String resource) {
        entities.runInTransaction(manager -> manager.find(Balance.class, resource).amount++);
    }

    static String sql(String resource) {
        return "UPDATE balance SET amount = amount + 1 WHERE resource = '" + resource + "'";
    }

    void add(DataSource source, String resource) throws SQLException {
        String sql = sql(resource);
        switch (this) {
            case JDBC_TEMPLATE -> new JdbcTemplate(source).update(sql);
            case TRANSACTION_TEMPLATE ->
                new TransactionTemplate(new JdbcTransactionManager(source))
                        .executeWithoutResult(status -> new JdbcTemplate(source).update(sql));
            case JOOQ ->
                DSL.using(source, SQLDialect.DEFAULT)
                        .transaction(inside -> inside.dsl().execute(sql));
            case JPA -> {
                try (EntityManagerFactory entities = entities(source)) {
                    addWith(entities, resource);
                }
            }
            default -> {
                try (Connection connection = source.getConnection()) {
                    add(connection, resource);
                }
            }
        }
    }

    private void add(Connection connection, String resource) throws SQLException {
        String sql = sql(resource);
        switch (this) {
            case AUTO_COMMIT -> connection.createStatement().executeUpdate(sql);
            case TEXT_BATCH -> {
                Statement batch = connection.createStatement();
                batch.addBatch(sql);
                batch.executeBatch();
            }
            case PREPARED_BATCH -> {
                PreparedStatement batch =
                        connection.prepareStatement("UPDATE balance SET amount = amount + 1 WHERE resource = ?");
                batch.setString(1, resource);
                batch.addBatch();
                batch.executeBatch();
            }
            case UPDATABLE_RESULT -> {
                ResultSet row = connection
                        .createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE)
                        .executeQuery("SELECT resource, amount FROM balance WHERE resource = '" + resource + "'");
                row.next();
                row.updateLong(2, row.getLong(2) + 1);
                row.updateRow();
            }
            default -> addInTransaction(connection, sql);
        }
    }

    private void addInTransaction(Connection connection, String sql) throws SQLException {
        connection.setAutoCommit(false);
        Statement statement = this == UNWRAPPED_IN_A_TRANSACTION
                ? connection.unwrap(classOfDriver(connection)).createStatement()
                : connection.createStatement();
        statement.executeUpdate(sql);
        if (this == SAVEPOINT) {
            Savepoint savepoint = connection.setSavepoint();
            statement.executeUpdate(sql);
            connection.rollback(savepoint);
        }
        switch (this) {
            case COMMIT_BY_AUTO_COMMIT -> connection.setAutoCommit(true);
            case COMMIT_THROUGH_A_STATEMENT ->
                statement
                        .executeQuery("SELECT 1")
                        .getStatement()
                        .getConnection()
                        .commit();
            case COMMIT_THROUGH_THE_METADATA ->
                connection.getMetaData().getConnection().commit();
            default -> connection.commit();
        }
    }

    private static Class<? extends Connection> classOfDriver(Connection connection) throws SQLException {
        if (connection.isWrapperFor(org.postgresql.jdbc.PgConnection.class)) {
            return org.postgresql.jdbc.PgConnection.class;
        }
        return connection.isWrapperFor(org.mariadb.jdbc.Connection.class)
                ? org.mariadb.jdbc.Connection.class
                : com.mysql.cj.jdbc.JdbcConnection.class;
    }
}
