package io.reactivelock.fencing.internal;

import io.reactivelock.sql.internal.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The calls that wait on one connection, or for one. The watch looks at them only while there are some.
 * Thread-safe. (G13)
 */
public final class Waits {

    /** A request that the application is not holding up. */
    public static final Wait FOR_SERVER = () -> true;

    private final @Nullable Line line;
    private final Runnable giveUp;
    private final Consumer<Waits> onBusy;
    private final Consumer<Waits> onIdle;

    private volatile BooleanSupplier isLost = () -> false;
    private volatile boolean isGivenUp;

    // Guarded by this
    private final List<Wait> open = new ArrayList<>(2);

    /** Counts ended calls, so that the watch does not take a series of short calls for one long wait. */
    private long moves;

    private long lastEndNanos;

    /**
     * @param giveUp ends a wait for a connection, which has no line to cut
     * @param onBusy gets this object when its first call begins, and {@code onIdle} when its last one has ended
     */
    Waits(@Nullable Line line, Runnable giveUp, Consumer<Waits> onBusy, Consumer<Waits> onIdle) {
        this.line = line;
        this.giveUp = giveUp;
        this.onBusy = onBusy;
        this.onIdle = onIdle;
    }

    /** Returns waits that nobody looks at, because they have a limit of their own. */
    static Waits unwatched() {
        return new Waits(null, () -> {}, busy -> {}, idle -> {});
    }

    /** One call. */
    @FunctionalInterface
    public interface Wait {

        /** Tells whether the call wants the server's next bytes now. */
        boolean needsServer();

        /** Tells whether the application keeps the connection from going on, as a slow reader does. */
        default boolean holdsUp() {
            return false;
        }

        /** Returns a number that changes while the call makes progress. */
        default long progress() {
            return 0;
        }
    }

    /** The state of the calls at one moment. Two glances are equal if nothing has moved between them. */
    record Glance(boolean needsServer, long moves, long progress) {}

    public synchronized void begin(Wait wait) {
        open.add(wait);
        if (open.size() == 1) {
            onBusy.accept(this);
        }
    }

    public synchronized void end(Wait wait) {
        moves++;
        lastEndNanos = now();
        if (open.remove(wait) && open.isEmpty()) {
            onIdle.accept(this);
        }
    }

    /** Counts a request from its subscription to its end. */
    public <T> Mono<T> during(Mono<T> request) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                new CountedRequest<T>(actual).start(request, Waits.this);
            }
        };
    }

    /** Tells whether a call has ended within the last milliseconds. */
    synchronized boolean hasMovedWithin(long millis) {
        return moves > 0 && now() - lastEndNanos < TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private static long now() {
        return Schedulers.immediate().now(TimeUnit.NANOSECONDS);
    }

    /** Sets the test for a lost lease, whose thread then waits only briefly for a server that does not answer. */
    public void hurryIf(BooleanSupplier isLeaseLost) {
        isLost = isLeaseLost;
    }

    /** Tells whether the watch has ended the connection. */
    public boolean isGivenUp() {
        return isGivenUp;
    }

    /** The calls are asked outside the monitor, because they read the state of drivers and threads. */
    Glance glance() {
        List<Wait> calls;
        long ended;
        synchronized (this) {
            calls = List.copyOf(open);
            ended = moves;
        }
        if (isGivenUp
                || calls.stream().noneMatch(Wait::needsServer)
                || calls.stream().anyMatch(Wait::holdsUp)) {
            return new Glance(false, ended, 0);
        }
        long traffic = wire().map(Wire::traffic).orElse(0L);
        return new Glance(
                true, ended, traffic + calls.stream().mapToLong(Wait::progress).sum());
    }

    /** Returns the connection, or null for a wait for one. */
    @Nullable
    Line line() {
        return line;
    }

    Optional<Wire> wire() {
        return line == null ? Optional.empty() : line.wire();
    }

    boolean isLeaseLost() {
        return isLost.getAsBoolean();
    }

    /**
     * Fails the calls and returns true, unless one has ended since a glance. The monitor keeps a call from ending
     * during the cut, because its connection could otherwise serve another borrower by then.
     */
    boolean giveUp(Glance since) {
        synchronized (this) {
            if (isGivenUp || moves != since.moves()) {
                return false;
            }
            isGivenUp = true;
            if (line != null) {
                line.cut();
            }
        }
        giveUp.run();
        return true;
    }
}
