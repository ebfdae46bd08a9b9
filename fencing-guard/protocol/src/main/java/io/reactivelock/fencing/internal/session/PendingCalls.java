package io.reactivelock.fencing.internal.session;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Tracks the calls that wait for a reply during one checkout of a connection, or one wait for a connection from the
 * pool. Senders call {@link #begin} and {@link #end}. While calls are pending, the timer of
 * {@code DeadConnectionDetector} compares {@link #snapshot}s to see whether they progress, and can fail them with
 * {@link #giveUp}. Thread-safe. (G13)
 */
public final class PendingCalls {

    /** A request that the application is not holding up. */
    public static final Call FOR_SERVER = () -> true;

    private final @Nullable PhysicalConnection connection;
    private final Runnable giveUp;
    private final Consumer<PendingCalls> onBusy;
    private final Consumer<PendingCalls> onIdle;

    private volatile BooleanSupplier leaseLostCheck = () -> false;
    private volatile boolean isGivenUp;

    // Guarded by this
    private final List<Call> open = new ArrayList<>(2);

    /** Counts ended calls, so that the detector does not take a series of short calls for one long wait. */
    private long endedCalls;

    private long lastEndNanos;

    /**
     * Creates a tracker for a connection, or with null for a wait for one.
     *
     * @param giveUp ends a wait for a connection, which has no socket to reset
     * @param onBusy gets this object each time it becomes busy, and {@code onIdle} each time no call is left
     */
    public PendingCalls(
            @Nullable PhysicalConnection connection,
            Runnable giveUp,
            Consumer<PendingCalls> onBusy,
            Consumer<PendingCalls> onIdle) {
        this.connection = connection;
        this.giveUp = giveUp;
        this.onBusy = onBusy;
        this.onIdle = onIdle;
    }

    /** Returns a tracker that no detector watches, for auxiliary connections and those of a caller. */
    public static PendingCalls unmonitored() {
        return new PendingCalls(null, () -> {}, first -> {}, last -> {});
    }

    /** A pending call, whose state the detector reads from its own thread. */
    @FunctionalInterface
    public interface Call {

        /** Returns whether the call wants the server's next bytes now. */
        boolean needsServer();

        /** Returns whether the application keeps the connection from going on, as a slow reader does. */
        default boolean holdsUp() {
            return false;
        }

        /** Returns a number that changes while the call makes progress. */
        default long progress() {
            return 0;
        }
    }

    /**
     * The state of the calls at one moment. Two snapshots are equal if no progress was observed between them.
     * {@code needsServer} is false and {@code progress} is 0 if no call waits for the server, if any call holds the
     * connection up, or after {@link PendingCalls#giveUp}.
     */
    public record Snapshot(boolean needsServer, long endedCalls, long progress) {}

    public synchronized void begin(Call call) {
        open.add(call);
        if (open.size() == 1) {
            onBusy.accept(this);
        }
    }

    public synchronized void end(Call call) {
        endedCalls++;
        lastEndNanos = now();
        if (open.remove(call) && open.isEmpty()) {
            onIdle.accept(this);
        }
    }

    /**
     * Counts a request from each subscription to its first signal or its cancellation. The count ends before the signal
     * is passed on, because slow downstream work would otherwise look like a silent server.
     */
    public <T> Mono<T> during(Mono<T> request) {
        return Mono.using(this::beginRequest, _ -> request, this::end);
    }

    private Call beginRequest() {
        begin(FOR_SERVER);
        return FOR_SERVER;
    }

    public synchronized boolean isEmpty() {
        return open.isEmpty();
    }

    /** Returns whether a call has ended within the last {@code millis} milliseconds. */
    public synchronized boolean hasCallEndedWithin(long millis) {
        return endedCalls > 0 && now() - lastEndNanos < TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private static long now() {
        return Schedulers.immediate().now(TimeUnit.NANOSECONDS);
    }

    /** Sets the test for a lost lease, whose thread then waits only briefly for a server that does not answer. */
    public void setLeaseLostCheck(BooleanSupplier isLeaseLost) {
        leaseLostCheck = isLeaseLost;
    }

    /** Returns whether the detector has ended the connection, or the wait for one. */
    public boolean isGivenUp() {
        return isGivenUp;
    }

    /** Samples the calls. It reads them outside the monitor, because they inspect drivers and threads. */
    public Snapshot snapshot() {
        List<Call> calls;
        long ended;
        synchronized (this) {
            calls = List.copyOf(open);
            ended = endedCalls;
        }
        if (isGivenUp
                || calls.stream().noneMatch(Call::needsServer)
                || calls.stream().anyMatch(Call::holdsUp)) {
            return new Snapshot(false, ended, 0);
        }
        long traffic = socket().map(DriverSocket::traffic).orElse(0L);
        return new Snapshot(
                true, ended, traffic + calls.stream().mapToLong(Call::progress).sum());
    }

    /** Returns the connection, or null for a wait for one. */
    public @Nullable PhysicalConnection connection() {
        return connection;
    }

    public Optional<DriverSocket> socket() {
        return connection == null ? Optional.empty() : connection.socket();
    }

    public boolean isLeaseLost() {
        return leaseLostCheck.getAsBoolean();
    }

    /**
     * Resets the connection, or ends the wait for one. Returns false instead if that has already happened, or if a call
     * has ended since the snapshot. The monitor keeps a call from ending during the reset, because its connection could
     * otherwise serve another borrower by then.
     */
    public boolean giveUp(Snapshot since) {
        synchronized (this) {
            if (isGivenUp || endedCalls != since.endedCalls()) {
                return false;
            }
            isGivenUp = true;
            if (connection != null) {
                connection.cut();
            }
        }
        giveUp.run();
        return true;
    }
}
