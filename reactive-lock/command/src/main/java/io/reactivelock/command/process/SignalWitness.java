package io.reactivelock.command.process;

import io.reactivelock.command.terminal.ExitCode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An idle {@code cat} that dies of the signals that reach it. Java cannot see the target of a signal, so a witness
 * tells whether it went to this JVM alone, to its process group, or to all processes of a service. Not thread-safe.
 */
final class SignalWitness implements AutoCloseable {
    private static final Duration SLICE = Duration.ofMillis(5);
    private static final int SLICES = 200;

    /** An earlier death belongs to a signal that this JVM did not get. */
    private static final Duration RECENT = Duration.ofSeconds(5);

    private final List<String> command = new ArrayList<>();
    private Process cat;
    private CompletableFuture<Long> death;

    /** @param session the words that start the witness in a new session, or none */
    SignalWitness(List<String> session) throws IOException {
        command.addAll(session);
        command.addAll(List.of(Posix.SHELL, "-c", "trap '' QUIT; exec cat"));
        cat = start();
        death = cat.onExit().thenApply(ended -> System.nanoTime());
        awaitEcho();
    }

    private Process start() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
        builder.environment().put("PATH", Posix.toolPath());
        return builder.start();
    }

    /** Returns whether this signal has just reached the witness. In doubt it has not, so that no signal is lost. */
    boolean saw(Inbox.Signal signal) throws IOException {
        awaitEcho();
        if (cat.isAlive()) {
            return false;
        }
        boolean saw = cat.exitValue() == ExitCode.SIGNAL + signal.number()
                && System.nanoTime() - death.join() < RECENT.toNanos();
        cat = start();
        death = cat.onExit().thenApply(ended -> System.nanoTime());
        awaitEcho();
        return saw;
    }

    /** Waits for an echo or for the death: a process with a pending fatal signal echoes nothing. */
    private void awaitEcho() throws IOException {
        try {
            cat.getInputStream().skipNBytes(cat.getInputStream().available());
            cat.getOutputStream().write('\n');
            cat.getOutputStream().flush();
            for (int i = 0; i < SLICES && cat.isAlive() && cat.getInputStream().available() == 0; i++) {
                awaitDeath(SLICE);
            }
        } catch (IOException dying) {
            awaitDeath(SLICE.multipliedBy(SLICES));
        }
    }

    private void awaitDeath(Duration longest) throws IOException {
        try {
            cat.waitFor(longest.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the run was interrupted");
        }
    }

    @Override
    public void close() {
        cat.destroyForcibly();
    }
}
