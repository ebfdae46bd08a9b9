package io.reactivelock.fencing.mysql.internal;

/**
 * The reply to the begin of a transaction.
 *
 * @param isToRun false if the operation is already done
 * @param session the id of the session
 * @param server the start time, port and host of the server, because ids repeat on other nodes and after a restart
 */
public record MySqlBegin(boolean isToRun, long session, String server) {
    /** Parses the reply of {@link MySqlFence#begin} or {@link MySqlTransaction#ADDRESS}. */
    public static MySqlBegin parse(String reply) {
        String[] parts = reply.split(" ", 3);
        return new MySqlBegin(parts[0].equals("1"), Long.parseLong(parts[1]), parts[2]);
    }

    /** Returns the statement that interrupts this session. Send it only on a connection to the same server. */
    public String interrupt() {
        return "KILL QUERY " + session;
    }
}
