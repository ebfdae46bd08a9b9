package io.reactivelock.quarkus.internal;

import java.sql.Connection;
import java.sql.SQLException;

/** The schema of the guard and the locks. The bean exists only if the application's connections use other schemas. */
interface LibrarySchema {
    interface Statements {
        void run() throws SQLException;
    }

    /** Directs later checkouts to this schema. Call it before the library's first statement. */
    void activate();

    /** Runs statements in this schema, on the connection of a transaction that rolls back if they fail. */
    void runInside(Connection connection, Statements statements) throws SQLException;
}
