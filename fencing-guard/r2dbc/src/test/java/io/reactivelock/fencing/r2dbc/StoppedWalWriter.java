package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/** Suspends the WAL writer of a test's own server. Until the close, the log reaches the disk only if a commit waits. */
record StoppedWalWriter(ProcessHandle process) implements AutoCloseable {
    private static final String WRITER = " FROM pg_stat_activity WHERE backend_type = 'walwriter'";

    /** Starts a server whose other background processes never flush the log. */
    static PostgresServer startServer() {
        return PostgresServer.start(
                Map.of("autovacuum", "off", "bgwriter_lru_maxpages", "0", "checkpoint_timeout", "1d"));
    }

    static StoppedWalWriter of(Database database) {
        StoppedWalWriter writer = new StoppedWalWriter(
                ProcessHandle.of(database.number("SELECT pid::bigint" + WRITER)).orElseThrow());
        // A writer that stops in the middle of its work can keep a lock that all commits need.
        GuardDatabase.until("the WAL writer has stopped in its idle wait", () -> {
            writer.signal("-CONT");
            writer.signal("-STOP");
            return database.number("SELECT count(*)" + WRITER + " AND wait_event = 'WalWriterMain'") == 1;
        });
        return writer;
    }

    private void signal(String signal) {
        try {
            Process kill = new ProcessBuilder("kill", signal, Long.toString(process.pid())).start();
            assertThat(kill.onExit().join().exitValue()).isZero();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            signal("-CONT");
        }
    }
}
