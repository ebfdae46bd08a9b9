package io.reactivelock.command.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Passes the signals of this JVM on, so that the program gets each of them once.
 *
 * <pre>
 * the signal reached                            it is passed to
 * the program too: Ctrl-C, systemd              no process
 * the group of rlock, which the program left    the program's group
 * rlock alone                                   the program; INT also to its descendants
 * </pre>
 */
public final class SignalRelay implements AutoCloseable {
    /** systemd signals one process after another, and timeout(1) signals its child and then the group. */
    private static final Duration SPREAD = Duration.ofMillis(100);

    private final Inbox inbox;
    private final Watchdog watchdog;
    private final ChildProcess program;
    private final SignalWitness besideProgram;
    private final SignalWitness besideRlock;
    private boolean askedToEnd;

    /** @param session the words that have put the program into its session */
    public SignalRelay(Inbox inbox, Watchdog watchdog, ChildProcess program, List<String> session) throws IOException {
        this.inbox = inbox;
        this.watchdog = watchdog;
        this.program = program;
        besideRlock = new SignalWitness(List.of());
        try {
            besideProgram = new SignalWitness(session);
        } catch (IOException e) {
            besideRlock.close();
            throw e;
        }
    }

    /** Returns whether a TERM or INT has arrived. */
    public boolean askedToEnd() {
        return askedToEnd;
    }

    public void passSignalsOn() throws IOException {
        for (Inbox.Signal signal : inbox.distinctSignals(SPREAD)) {
            askedToEnd |= signal.asksToEnd();
            boolean reachedGroup = besideRlock.saw(signal);
            if (!besideProgram.saw(signal)) {
                pass(signal.name(), reachedGroup);
            }
        }
    }

    private void pass(String signal, boolean toGroup) throws IOException {
        if (toGroup) {
            watchdog.signalGroup(signal);
        } else if (signal.equals("INT")) {
            // A shell ignores INT until its child has died of it.
            watchdog.signalAll(signal);
        } else if (program.isAlive()) {
            watchdog.signalProgram(signal);
        }
    }

    @Override
    public void close() {
        besideProgram.close();
        besideRlock.close();
    }
}
