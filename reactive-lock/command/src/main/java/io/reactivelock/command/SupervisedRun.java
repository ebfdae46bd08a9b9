package io.reactivelock.command;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.command.process.ChildProcess;
import io.reactivelock.command.process.Inbox;
import io.reactivelock.command.process.Posix;
import io.reactivelock.command.process.SignalRelay;
import io.reactivelock.command.process.UnwatchedProcesses;
import io.reactivelock.command.process.Watchdog;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.command.terminal.TimeText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One run of the program under one lease. All processes of the program end before the lease does. (O8)
 *
 * <pre>
 * last renewal                   TERM           deadline: KILL   validity ends    the store frees the lock
 *      |--------------------------|----- grace -----|-- time to die --|-- drift margin --|
 * </pre>
 *
 * <p>Each renewal moves the deadline. This thread sends both signals. The {@link Watchdog} has the same deadline, and
 * sends KILL if this JVM is stopped or dead. {@code --max} and a reported loss lead to the same two signals, only
 * earlier. Processes that outlive the program finish under the lease, as they do under flock.
 */
final class SupervisedRun {
    /**
     * @param code the program's exit code, or {@link ExitCode#CUT} in place of a success whose processes were ended
     * @param loss why the lease cannot be trusted, or null
     * @param askedToEnd whether the program got a TERM or INT from outside
     */
    record Outcome(int code, @Nullable String loss, boolean timedOut, boolean askedToEnd) {}

    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration ENDING_TICK = Duration.ofMillis(25);
    private static final Duration LONGEST_SEARCH_PAUSE = Duration.ofSeconds(1);
    private static final Duration SILENT_WAIT = Duration.ofSeconds(5);
    private static final Duration WATCHDOG_REPLY_TIME = Duration.ofSeconds(30);
    private static final long DEADLINE_TOLERANCE_NANOS = 100_000_000;
    private static final int KILLS_BEFORE_WARNING = 10;
    private static final String NOT_RENEWED = "the store confirmed no renewal in time, or rlock was stopped";

    private final RunOptions options;
    private final Lease lease;
    private final Inbox inbox;
    private final Terminal terminal;
    private final String id;

    /** The monitor that the run holds while a process can be alive. */
    private final Object running = new Object();

    private volatile @Nullable LeaseLoss reported;
    private @Nullable String loss;
    private boolean timedOut;
    private boolean askedToEnd;
    private boolean cut;
    private long started;
    private long deadline = System.nanoTime();
    private long watchdogDeadline = deadline;

    SupervisedRun(RunOptions options, Lease lease, Inbox inbox, Terminal terminal) {
        this.options = options;
        this.lease = lease;
        this.inbox = inbox;
        this.terminal = terminal;
        id = lease.token().holder().toString();
    }

    /** Returns when no process of the program is left. The program does not start if the lease is lost before. */
    Outcome run() {
        synchronized (running) {
            lease.lost().subscribe(this::delayRelease);
            try {
                int code = awaitFullLease() ? supervise() : ExitCode.LOST;
                return new Outcome(code, loss, timedOut, askedToEnd);
            } catch (IOException e) {
                throw new CommandFailure(ExitCode.INTERNAL, "the program cannot be supervised: " + e.getMessage());
            }
        }
    }

    /** The client releases a lost lease as soon as its subscribers return, so this one waits for the program. (B7) */
    private void delayRelease(LeaseLoss lost) {
        reported = lost;
        inbox.wake();
        synchronized (running) {
            // Entering is the wait.
        }
    }

    /** A lock that was handed off lasts only for the claim time until its first renewal, and that can be too short. */
    private boolean awaitFullLease() {
        for (readLease(); loss == null && isGraceDue(); readLease()) {
            inbox.failOnSignal();
            inbox.pause(ENDING_TICK);
        }
        inbox.failOnSignal();
        return loss == null;
    }

    private int supervise() throws IOException {
        try (Watchdog watchdog = new Watchdog(id, WATCHDOG_REPLY_TIME)) {
            // A new session makes orphans recognisable, but would take the terminal from the program.
            List<String> session = Posix.hasTerminal() ? List.of() : Posix.newSession();
            ChildProcess program = options.program().startStopped(session, lease, id, terminal);
            boolean ended = false;
            try {
                var _ = program.exit().thenRun(inbox::wake);
                watchdog.adopt(program.handle().pid());
                try (SignalRelay relay = new SignalRelay(inbox, watchdog, program, session)) {
                    watch(program, watchdog, relay);
                    end(watchdog, relay);
                    askedToEnd = relay.askedToEnd();
                }
                ended = true;
            } finally {
                // A JVM that cannot start a thread throws an Error, which also leads to the release.
                if (!ended) {
                    killWithoutWatchdog(program);
                }
            }
            int code = program.exit().join();
            return cut && code == ExitCode.OK ? ExitCode.CUT : code;
        }
    }

    /** Returns when the program and its processes have exited, or must be ended. */
    private void watch(ChildProcess program, Watchdog watchdog, SignalRelay relay) throws IOException {
        if (!mayRun(watchdog)) {
            watchdog.killAll();
            return;
        }
        watchdog.resume();
        started = System.nanoTime();
        while (program.isAlive() && mayRun(watchdog) && hasTime()) {
            relay.passSignalsOn();
            inbox.pause(TICK);
        }
        if (loss == null && !timedOut && !options.endsLeftovers()) {
            awaitLeftovers(program, watchdog, relay);
        }
    }

    /** Returns after two empty searches in a row, because one search can miss a process that forks and exits. */
    private void awaitLeftovers(ChildProcess program, Watchdog watchdog, SignalRelay relay) throws IOException {
        long exited = System.nanoTime();
        long nextSearch = exited;
        boolean announced = false;
        for (int emptySearches = 0; emptySearches < 2; ) {
            Duration waited = Duration.ofNanos(System.nanoTime() - exited);
            if (System.nanoTime() - nextSearch >= 0) {
                List<String> pids = watchdog.leftovers();
                if (pids.isEmpty()) {
                    emptySearches++;
                    continue;
                }
                emptySearches = 0;
                // A search reads the files of all processes of the machine, so a long wait searches rarely.
                nextSearch = System.nanoTime() + Math.min(waited.toNanos() / 4, LONGEST_SEARCH_PAUSE.toNanos());
                if (!announced && waited.compareTo(SILENT_WAIT) >= 0) {
                    announced = true;
                    terminal.say("the program has exited; keeping the lock for its processes " + String.join(", ", pids)
                            + "; --end-leftovers would end them");
                }
            }
            relay.passSignalsOn();
            if (!mayRun(watchdog) || !hasTime() || !mayLinger(program, relay, waited)) {
                return;
            }
            inbox.pause(ENDING_TICK);
        }
    }

    /** The workers of a dead service must not keep its standby waiting, and a request to end covers all processes. */
    private boolean mayLinger(ChildProcess program, SignalRelay relay, Duration waited) {
        return !(relay.askedToEnd() || options.leader())
                || (program.exit().join() == ExitCode.OK && waited.compareTo(options.grace()) < 0);
    }

    private boolean hasTime() {
        Duration max = options.max();
        if (max != null && System.nanoTime() - started >= max.toNanos()) {
            timedOut = true;
            terminal.say("the program has run for " + TimeText.of(max) + "; ending it");
        }
        return !timedOut;
    }

    private boolean mayRun(Watchdog watchdog) throws IOException {
        moveDeadline(watchdog);
        if (loss == null && isGraceDue()) {
            loss = NOT_RENEWED;
        }
        return loss == null;
    }

    private void end(Watchdog watchdog, SignalRelay relay) throws IOException {
        long endOfGrace = System.nanoTime() + options.grace().toNanos();
        int left = watchdog.signalAll("TERM");
        if (left > 0 && loss != null) {
            terminal.say("lock '" + lease.name() + "' is not safe any more; ending the program");
        } else if (left > 0 && !timedOut && !options.endsLeftovers()) {
            cut = true;
            terminal.say("ending " + left + " of the program's processes, which outlived it; their work is incomplete");
        }
        // The watchdog's timer learns the processes that were just found, and reports whether it has fired.
        arm(watchdog);
        while (left > 0 && System.nanoTime() - endOfGrace < 0 && System.nanoTime() - deadline < 0) {
            inbox.pause(ENDING_TICK);
            relay.passSignalsOn();
            moveDeadline(watchdog);
            left = watchdog.signalAll("0");
        }
        killAll(watchdog);
        watchdog.dismiss();
    }

    /** Also runs after a search that found nothing, because one search can miss a process that forks and exits. */
    private void killAll(Watchdog watchdog) throws IOException {
        watchdog.killAll();
        for (int kills = 1; watchdog.signalAll("0") > 0; kills++) {
            pauseAfter(kills);
            watchdog.killAll();
        }
    }

    /** Returns after two empty searches in a row. Until then, the client renews the lease. */
    private void killWithoutWatchdog(ChildProcess program) {
        UnwatchedProcesses leftovers = new UnwatchedProcesses(program.handle(), id);
        int emptySearches = 0;
        for (int kills = 1; emptySearches < 2; kills++) {
            emptySearches = leftovers.kill() ? emptySearches + 1 : 0;
            pauseAfter(kills);
        }
    }

    private void pauseAfter(int kills) {
        if (kills == KILLS_BEFORE_WARNING) {
            terminal.say("a process of the program survives KILL; waiting for its end");
        }
        inbox.pause(ENDING_TICK.multipliedBy(Math.min(kills, 40)));
    }

    private boolean isGraceDue() {
        return deadline - System.nanoTime() <= options.grace().toNanos();
    }

    /** After a loss, the deadline stays: the store keeps a revoked lock until its lease would have ended. (O6) */
    private void readLease() {
        long before = System.nanoTime();
        Duration remaining = lease.remaining();
        if (!remaining.isZero()) {
            deadline = before + remaining.minus(RunOptions.TIME_TO_DIE).toNanos();
        }
        LeaseLoss lost = reported;
        if (lost != null) {
            if (lost.reason() == LeaseLoss.Reason.SUSPENDED) {
                deadline = before;
            }
            loss = loss != null ? loss : describe(lost.reason());
        }
    }

    private void moveDeadline(Watchdog watchdog) throws IOException {
        readLease();
        if (!watchdog.isAlive()) {
            throw new IOException("the watchdog has ended");
        }
        if (Math.abs(deadline - watchdogDeadline) > DEADLINE_TOLERANCE_NANOS) {
            arm(watchdog);
        }
    }

    /** A pause during this call makes the timer late. The next tick sees that, and sets the timer again. */
    private void arm(Watchdog watchdog) throws IOException {
        long delay = deadline - System.nanoTime();
        if (!watchdog.killIn(Duration.ofNanos(delay)) && loss == null) {
            loss = NOT_RENEWED;
        }
        watchdogDeadline = System.nanoTime() + delay;
    }

    private static String describe(LeaseLoss.Reason reason) {
        return switch (reason) {
            case TAKEN -> "it was revoked, or the store has forgotten it";
            case SUSPENDED -> "the machine was suspended, or its clock has jumped";
            case EXPIRED, MAX_HOLD, DISPOSED -> "its lease has ended";
        };
    }
}
