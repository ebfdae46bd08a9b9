package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.OptionalLong;
import javax.sql.DataSource;

/** The transaction of a sale in plain JDBC. It writes the stock that it has read, so a broken lock loses sales. */
record JdbcSale(DataSource pool) {
    /** The table of a fence that the application checks by hand. */
    static final String OWN_FENCE = "CREATE TABLE own_fence (id bigint PRIMARY KEY, token bigint NOT NULL)";

    static final String ADD_OWN_FENCES =
            "INSERT INTO own_fence SELECT id, 0 FROM item WHERE id NOT IN (SELECT id FROM own_fence)";

    void sell(Order order) {
        sell(order, OptionalLong.empty());
    }

    /** Sells an item. With a token, the transaction first checks the fence by hand. */
    void sell(Order order, OptionalLong token) {
        int item = order.item();
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            if (token.isPresent() && order.hasNewName()) {
                insertFence(connection, order.lockId(), token.getAsLong());
            } else if (token.isPresent()) {
                fence(connection, item, token.getAsLong());
            }
            write(connection, item, stock(connection, item) - 1);
            connection.commit();
        } catch (SQLException e) {
            throw new BenchmarkException("The sale of item " + item + " failed: " + e, e);
        }
    }

    /** Stores the first token of a lock name. An application would need an upsert, which costs at least as much. */
    private static void insertFence(Connection connection, long lockId, long token) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO own_fence VALUES (?, ?)")) {
            insert.setLong(1, lockId);
            insert.setLong(2, token);
            insert.executeUpdate();
        }
    }

    private static void fence(Connection connection, int item, long token) throws SQLException {
        try (PreparedStatement fence =
                connection.prepareStatement("UPDATE own_fence SET token = ? WHERE id = ? AND token <= ?")) {
            fence.setLong(1, token);
            fence.setInt(2, item);
            fence.setLong(3, token);
            if (fence.executeUpdate() != 1) {
                throw new SQLException("the token " + token + " is stale");
            }
        }
    }

    private static long stock(Connection connection, int item) throws SQLException {
        try (PreparedStatement read = connection.prepareStatement("SELECT stock FROM item WHERE id = ?")) {
            read.setInt(1, item);
            try (ResultSet row = read.executeQuery()) {
                if (!row.next()) {
                    throw new SQLException("the item does not exist");
                }
                return row.getLong(1);
            }
        }
    }

    private static void write(Connection connection, int item, long stock) throws SQLException {
        try (PreparedStatement write = connection.prepareStatement("UPDATE item SET stock = ? WHERE id = ?")) {
            write.setLong(1, stock);
            write.setInt(2, item);
            write.executeUpdate();
        }
    }
}
