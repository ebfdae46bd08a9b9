package io.reactivelock.generated.surroundings;

import io.reactivelock.generated.Patience;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * Another program, which has never heard of the library. It uses the application's login and route, listens for
 * notifications, and keeps a transaction open through the whole story.
 */
final class Bystander {
    private final Site site;
    private final SessionState state;
    private final Connection connection;
    private final Session session;
    private final List<String> id;

    Bystander(Site site) throws SQLException {
        Connection opened = DriverManager.getConnection(site.jdbcUrl());
        site.closeLater(opened);
        this.site = site;
        this.state = new SessionState(site);
        this.connection = opened;
        this.session = sql -> Jdbc.run(opened, sql);
        state.mark(session);
        if (canListen(site)) {
            session.run("LISTEN " + site.name());
        }
        connection.setAutoCommit(false);
        session.run("INSERT INTO visit VALUES ('bystander')");
        this.id = state.id(session);
    }

    private static boolean canListen(Site site) {
        return site.isPostgres() && !site.sharesSessions();
    }

    boolean hasItsSession() {
        return state.id(session).equals(id) && state.isMarked(session);
    }

    List<String> settings() {
        return state.changes(session);
    }

    void commit() throws SQLException {
        connection.setAutoCommit(true);
    }

    /** Sends the bystander a notification, if it can listen. */
    void send(String payload) {
        if (canListen(site)) {
            site.administer("NOTIFY {shop}, '" + payload + "'");
        }
    }

    /** Returns all notifications that have arrived, its own and those for others. */
    List<String> notifications() throws SQLException {
        List<String> payloads = new ArrayList<>();
        if (site.isPostgres()) {
            send("the last one");
            long end = System.nanoTime() + Patience.LIMIT.toNanos();
            do {
                session.run("SELECT 1");
                for (PGNotification arrived :
                        connection.unwrap(PGConnection.class).getNotifications(50)) {
                    payloads.add(arrived.getParameter());
                }
            } while (canListen(site) && !payloads.contains("the last one") && end - System.nanoTime() > 0);
        }
        return payloads;
    }

    /** Occupies all sessions that the poolers lend to their clients, and returns what others have left in them. */
    Set<String> settingsOfSharedSessions() throws SQLException {
        Set<String> changes = new TreeSet<>();
        for (int pooler : site.sharingPoolers()) {
            occupy(site.jdbcUrl(pooler), Site.SHARED_SESSIONS, changes);
        }
        return changes;
    }

    private void occupy(String url, int sessions, Set<String> changes) throws SQLException {
        if (sessions > 0) {
            try (Connection client = DriverManager.getConnection(url)) {
                client.setAutoCommit(false);
                changes.addAll(state.changes(sql -> Jdbc.run(client, sql)));
                occupy(url, sessions - 1, changes);
                client.commit();
            }
        }
    }
}
