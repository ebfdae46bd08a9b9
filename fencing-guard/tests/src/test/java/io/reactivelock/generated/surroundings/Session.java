package io.reactivelock.generated.surroundings;

import java.util.List;

/** An open transaction of any driver. Its methods wait for the reply. */
interface Session {
    /** Runs a statement, and returns the first column of its rows. */
    List<String> run(String sql);

    /** Runs a query as a read-only repository method does. Only JDBC has a way to send it to a replica. */
    default List<String> runReadOnly(String sql) {
        return run(sql);
    }
}
