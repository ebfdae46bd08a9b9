package io.reactivelock.spring.payments;

import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** The test's own session on the service's database. It reads the charges, and holds an instance at a statement. */
final class PaymentDatabase implements AutoCloseable {
    private final Connection session;

    /** The last gate's number. Triggers fire in the order of their names, so all numbers have three digits. */
    private int gates = 100;

    PaymentDatabase(PostgresServer postgres) throws SQLException {
        session = DriverManager.getConnection(
                "jdbc:postgresql://" + postgres.host() + ":" + postgres.port() + "/" + postgres.database(),
                postgres.username(),
                postgres.password());
    }

    /** Returns the ids of the order's committed charges. */
    List<Long> charges(String order) throws SQLException {
        try (PreparedStatement query = session.prepareStatement("SELECT id FROM charge WHERE order_id = ?")) {
            query.setString(1, order);
            try (ResultSet rows = query.executeQuery()) {
                List<Long> ids = new ArrayList<>();
                while (rows.next()) {
                    ids.add(rows.getLong(1));
                }
                return ids;
            }
        }
    }

    /** Waits until the order has a committed charge. */
    void awaitCharge(String order) {
        Await.until("a charge for " + order, () -> !charges(order).isEmpty());
    }

    /**
     * Adds an open gate for one instance. Gates on the same event come in the order of these calls.
     *
     * @param event the event of a row trigger, such as {@code AFTER INSERT ON charge}; with {@code INITIALLY DEFERRED},
     *     the gate is inside the commit
     */
    Gate gate(String instance, String event) throws SQLException {
        int number = ++gates;
        execute("""
                CREATE FUNCTION gate_%1$s() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 AS $$
                BEGIN
                    PERFORM pg_advisory_lock_shared(%1$s);
                    PERFORM pg_advisory_unlock_shared(%1$s);
                    RETURN NEW;
                END $$;
                CREATE %2$s TRIGGER gate_%1$s %3$s FOR EACH ROW
                WHEN (current_setting('application_name') = '%4$s') EXECUTE FUNCTION gate_%1$s()
                """.formatted(number, event.endsWith("DEFERRED") ? "CONSTRAINT" : "", event, instance));
        return new Gate(number);
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = session.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() throws SQLException {
        session.close();
    }

    /** A trigger that holds a statement for as long as the test's session has an advisory lock. */
    final class Gate {
        private final int number;

        private Gate(int number) {
            this.number = number;
        }

        void shut() throws SQLException {
            execute("SELECT pg_advisory_lock(" + number + ")");
        }

        void open() throws SQLException {
            execute("SELECT pg_advisory_unlock(" + number + ")");
        }

        /** Waits until the gate holds this many statements. */
        void awaitHeld(int statements) {
            Await.until(statements + " statements at gate " + number, () -> held() >= statements);
        }

        private int held() throws SQLException {
            try (Statement query = session.createStatement();
                    ResultSet count = query.executeQuery("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"
                            + " AND NOT granted AND classid = 0 AND objid = " + number)) {
                count.next();
                return count.getInt(1);
            }
        }
    }
}
