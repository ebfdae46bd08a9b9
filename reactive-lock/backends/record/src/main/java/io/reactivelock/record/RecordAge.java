package io.reactivelock.record;

import java.time.Duration;
import java.util.Objects;

/**
 * The time since a record was written, by the clocks of the servers and by those of the clients. Only the shorter time
 * counts, so a lease ends early only if both are too long. One wrong clock is enough for that if its host runs both a
 * server and a client. A time can be negative. Immutable.
 *
 * @param byServer the server's time now, minus its time at the write; rounded down
 * @param byClients this machine's time of day now, minus the time of day that the writer has stored with the record
 */
public record RecordAge(Duration byServer, Duration byClients) {
    /** The age of a record that has changed since it was read. */
    public static final RecordAge ZERO = new RecordAge(Duration.ZERO, Duration.ZERO);

    /**
     * Creates an age. No argument may be null.
     *
     * @param byServer the server's time now, minus its time at the write; rounded down
     * @param byClients this machine's time of day now, minus the time of day that the writer has stored with the record
     */
    public RecordAge {
        Objects.requireNonNull(byServer, "byServer");
        Objects.requireNonNull(byClients, "byClients");
    }

    Duration shorter() {
        return byServer.compareTo(byClients) < 0 ? byServer : byClients;
    }
}
