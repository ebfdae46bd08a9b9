package io.reactivelock.command.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.command.terminal.TimeText;
import io.reactivelock.shared.internal.Resources;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A shell process that outlives this JVM, and then kills the program's processes. {@code watchdog.sh} is its script.
 * Each method waits for the reply, and throws {@link IOException} if the watchdog is dead, silent, or cannot list
 * processes.
 */
public final class Watchdog implements AutoCloseable {
    private static final String SCRIPT = "watchdog.sh";
    private static final Duration SLICE = Duration.ofMillis(100);
    private static final String END = "end of the replies";

    private final Duration replyTime;
    private final Process shell;
    private final Writer requests;

    /** The lines of the watchdog, and then {@link #END}. */
    private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();

    /** Starts the watchdog of the processes that have the {@link #mark} of this id in their environment. */
    public Watchdog(String id, Duration replyTime) throws IOException {
        this.replyTime = replyTime;
        // A session of its own keeps the watchdog alive when the process group of this JVM is killed or stopped.
        List<String> command = new ArrayList<>(Posix.newSession());
        command.addAll(List.of(Posix.SHELL, "-c", "eval \"$WATCHDOG\"", "lock-watchdog", id));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
        builder.environment().put("WATCHDOG", Resources.text(Watchdog.class.getResourceAsStream(SCRIPT), SCRIPT));
        builder.environment().put("LC_ALL", "C");
        builder.environment().put("PATH", Posix.toolPath());
        shell = builder.start();
        requests = shell.outputWriter(UTF_8);
        Thread.ofPlatform().name("rlock-watchdog").daemon().start(this::readReplies);
    }

    private void readReplies() {
        try (BufferedReader lines = shell.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                replies.add(line);
            }
            replies.add(END);
        } catch (IOException brokenPipe) {
            replies.add(END);
        }
    }

    /** Returns the name of the variable that marks a run's processes. Each run has its own, so that runs can nest. */
    static String mark(String id) {
        return "RLOCK_RUN_" + id;
    }

    public boolean isAlive() {
        return shell.isAlive();
    }

    public void adopt(long pid) throws IOException {
        ask("adopt " + pid);
    }

    /** Moves the time at which the watchdog kills all processes. Returns false if an earlier deadline has passed. */
    public boolean killIn(Duration delay) throws IOException {
        return ask("deadline " + BigDecimal.valueOf(Math.max(0, delay.toMillis()), 3))
                .equals("kept");
    }

    /** Lets the program start. */
    public void resume() throws IOException {
        ask("resume");
    }

    void signalProgram(String signal) throws IOException {
        ask("signal " + signal);
    }

    void signalGroup(String signal) throws IOException {
        ask("signal-group " + signal);
    }

    /** Signals the program and its descendants, and returns their number. The signal {@code 0} only counts. */
    public int signalAll(String signal) throws IOException {
        return Integer.parseInt(ask("signal-all " + signal));
    }

    /** Returns the pids of the processes that outlive the program. Call it only after the program's exit. */
    public List<String> leftovers() throws IOException {
        return Arrays.stream(ask("leftovers").split(" ", -1))
                .filter(process -> !process.isEmpty())
                .map(process -> process.substring(0, process.indexOf(':')))
                .toList();
    }

    public void killAll() throws IOException {
        ask("kill-all");
    }

    /** Ends the watchdog without another search for processes. */
    public void dismiss() throws IOException {
        send("done");
    }

    private String ask(String request) throws IOException {
        send(request);
        String reply = awaitReply();
        if (reply.equals(END)) {
            throw new IOException("the watchdog has ended");
        }
        if (reply.equals("failed")) {
            throw new IOException("the watchdog cannot list processes; it needs awk, grep, and /proc or ps");
        }
        return reply;
    }

    /** Counts short waits instead of reading a clock, so that a pause of this JVM does not use up the time. */
    private String awaitReply() throws IOException {
        try {
            for (long slices = replyTime.dividedBy(SLICE); slices > 0; slices--) {
                String reply = replies.poll(SLICE.toNanos(), TimeUnit.NANOSECONDS);
                if (reply != null) {
                    return reply;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the run was interrupted");
        }
        throw new IOException("the watchdog did not reply within " + TimeText.of(replyTime));
    }

    private void send(String request) throws IOException {
        requests.write(request + "\n");
        requests.flush();
    }

    /** Ends the watchdog's input. Unless it was dismissed, it kills all processes and exits. */
    @Override
    public void close() throws IOException {
        shell.getOutputStream().close();
    }
}
