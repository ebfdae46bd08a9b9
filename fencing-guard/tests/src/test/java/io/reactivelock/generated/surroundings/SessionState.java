package io.reactivelock.generated.surroundings;

import java.util.List;

/** The state of a session that a client can see, and that another client could have left there. */
final class SessionState {
    /** PgBouncer itself gives the excluded settings to whichever session a client gets. */
    private static final String OF_POSTGRES = """
            SELECT name || ' = ' || setting FROM pg_settings WHERE source = 'session' AND name NOT IN
                ('application_name', 'client_encoding', 'DateStyle', 'standard_conforming_strings', 'TimeZone')
            UNION SELECT 'listens' FROM pg_listening_channels()
            UNION SELECT 'has an advisory lock' FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
            ORDER BY 1""";

    private static final String OF_MARIADB = """
            SELECT CONCAT(variable_name, ' = ', session_value) FROM information_schema.system_variables
            WHERE variable_scope = 'SESSION' AND session_value <> global_value ORDER BY 1""";

    private final boolean isPostgres;

    SessionState(Site site) {
        this.isPostgres = site.isPostgres();
    }

    /** Returns each difference from a new session. */
    List<String> changes(Session session) {
        return session.run(isPostgres ? OF_POSTGRES : OF_MARIADB);
    }

    /** Sets a value that stays with the client's connection, also behind a pooler. */
    void mark(Session session) {
        session.run(isPostgres ? "SET application_name = 'marked'" : "SET @mark = 'marked'");
    }

    boolean isMarked(Session session) {
        return session.run(isPostgres ? "SHOW application_name" : "SELECT CAST(@mark AS char)")
                .equals(List.of("marked"));
    }

    List<String> id(Session session) {
        return session.run(isPostgres ? "SELECT pg_backend_pid()" : "SELECT CONNECTION_ID()");
    }

    /** Tells whether a read-only transaction reaches a replica. */
    List<String> readsFromReplica(Session session) {
        return session.runReadOnly(isPostgres ? "SELECT pg_is_in_recovery()" : "SELECT @@read_only");
    }
}
