package io.reactivelock.fencing.internal.mysql;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** A bounded cache of the statements that a guard has parsed. Thread-safe. */
final class MySqlWriteCache {
    /** Enough for hand-written SQL. Further statements are parsed for each call. */
    private static final int MAX_KNOWN = 1_000;

    /** A longer statement contains data and is unlikely to repeat. */
    private static final int MAX_KNOWN_LENGTH = 10_000;

    private final Map<String, MySqlWrite> known = new ConcurrentHashMap<>();

    /** Returns the result of {@link MySqlWrite#parse}. */
    MySqlWrite parse(String sql) {
        MySqlWrite write = known.get(Objects.requireNonNull(sql, "sql"));
        if (write == null) {
            write = MySqlWrite.parse(sql);
            if (known.size() < MAX_KNOWN && sql.length() <= MAX_KNOWN_LENGTH) {
                known.put(sql, write);
            }
        }
        return write;
    }
}
