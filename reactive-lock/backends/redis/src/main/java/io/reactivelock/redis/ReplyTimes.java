package io.reactivelock.redis;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import reactor.core.scheduler.Scheduler;

/**
 * Tells a {@link CommandBatcher} whether the next reply is so close that waiting for it costs less than another call.
 * That holds on loopback, but not on a network. A wrong answer only costs time.
 *
 * <p>A busy or paused client makes many replies look slow, but nothing makes a reply over a network look quick. One
 * quick reply therefore outweighs all slow ones. A client that is busy with small calls may never get one, so a few
 * calls in each series wait on trial.
 */
final class ReplyTimes {
    /** With more unanswered commands, further ones wait on a network too, because their calls would cost too much. */
    private static final int FEW_COMMANDS = 16;

    private static final long QUICK_REPLY = MICROSECONDS.toNanos(200);

    /** The client's own work for each earlier command. Without it, small batches would look slow, and so stay small. */
    private static final long PER_COMMAND = MICROSECONDS.toNanos(25);

    private static final int SERIES = 512;
    private static final int TRIAL_CALLS = 16;

    /** After a call has been unanswered for so long, earlier quick replies say nothing about the next one. */
    private static final long OVERDUE = MILLISECONDS.toNanos(10);

    private final Scheduler clock;
    private volatile boolean isNear;

    // The batcher's sender alone uses these two.
    private long lastCall;
    private int calls;

    ReplyTimes(Scheduler clock) {
        this.clock = clock;
        lastCall = clock.now(NANOSECONDS);
    }

    /** Notes a call behind so many unanswered commands, and returns the time until which its reply is quick. */
    long onCall(int commandsAhead) {
        long now = clock.now(NANOSECONDS);
        lastCall = now;
        calls = (calls + 1) % SERIES;
        return now + QUICK_REPLY + PER_COMMAND * Math.min(commandsAhead, FEW_COMMANDS);
    }

    void onReply(long quickUntil) {
        if (!isNear && quickUntil - clock.now(NANOSECONDS) > 0) {
            isNear = true;
        }
    }

    /** Returns whether a command should wait for the next reply, while so many others are unanswered. */
    boolean isWorthWaiting(int commandsAhead) {
        return commandsAhead >= FEW_COMMANDS
                || ((isNear || calls >= SERIES - TRIAL_CALLS) && clock.now(NANOSECONDS) - lastCall < OVERDUE);
    }
}
