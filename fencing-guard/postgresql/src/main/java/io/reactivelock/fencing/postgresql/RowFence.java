package io.reactivelock.fencing.postgresql;

import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import java.util.Objects;

/**
 * A fence that is stored in a table's own rows, in the columns {@code fence} and {@code fence_holder}. It suits hot
 * tables, because a write locks only its own rows. The resource and lock name is the prefix followed by a key of the
 * table.
 *
 * <pre>{@code
 * RowFence stock = RowFence.of("stock", "sku", "item:"); // the lock item:42 fences the rows with the sku 42
 * }</pre>
 *
 * <p>A row fence cannot guard an INSERT, and a DELETE removes the fence with the row. Use {@code write} or
 * {@code check} for transactions of several statements. Immutable.
 *
 * @param table the table, as in SQL: {@code stock}, {@code shop.stock}
 * @param column the unquoted name of the key column, which needs a built-in type and an index
 * @param prefix the part of the lock name before the key; may be empty
 * @see <a href="https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html">Kleppmann: How to do
 *     distributed locking</a>
 */
public record RowFence(String table, String column, String prefix) {
    /**
     * Rejects empty table and column names.
     *
     * @param table the table, as in SQL
     * @param column the column of the key
     * @param prefix the part of the lock name before the key
     */
    public RowFence {
        PostgresNames.requireName("table", table);
        PostgresNames.requireName("column", column);
        Objects.requireNonNull(prefix, "prefix");
    }

    /**
     * Creates a row fence.
     *
     * @param table the table, as in SQL
     * @param column the column of the key
     * @param prefix the part of the lock name before the key
     * @return the fence
     */
    public static RowFence of(String table, String column, String prefix) {
        return new RowFence(table, column, prefix);
    }
}
