package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.sql.internal.drivers.NettySocket;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Decides how many rows of an auto-commit query are buffered until its commit. Earlier rows stream to the reader. Each
 * {@link BufferedRequest} has one window, and calls it serially for each row, unless the SQL contains a write such as
 * INSERT, whose rows are all buffered. A timer detects a stalled reader only if the rows are wide.
 *
 * <p>The buffer lets the query commit while its reader waits for another statement, which may need the query's
 * connection or its row locks. Wide rows would fill the memory, so they are buffered only if the reader stalls. R2DBC
 * does not expose the size of a row, so this class counts the bytes that arrive on the socket.
 */
final class RowWindow {

    /** The row limit. It exceeds the drivers' own buffers, so code that runs a statement for each row keeps working. */
    static final int MAX_ROWS = 512;

    /** Rows are wide once a group of up to {@link #MAX_ROWS} of them exceeds this many bytes in total. */
    private static final long MAX_BYTES = 8 << 20;

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(1);

    /**
     * Only one row is buffered in {@code WIDE} mode, and up to {@link #MAX_ROWS} in the others. The mode only moves
     * forward.
     */
    private enum Mode {
        NARROW,
        WIDE,
        STALLED
    }

    private final R2dbcSession session;
    private volatile Mode mode = Mode.NARROW;
    private @Nullable NettySocket socket;
    private long rows;
    private long bytesAtMark;
    private int buffered;

    RowWindow(R2dbcSession session) {
        this.session = session;
    }

    /** Counts a new row, and returns how many of the earliest rows must leave the buffer. */
    int add() {
        if (mode == Mode.NARROW && measure() > MAX_BYTES) {
            mode = Mode.WIDE;
        }
        int excess = Math.max(0, buffered + 1 - (mode == Mode.WIDE ? 1 : MAX_ROWS));
        buffered += 1 - excess;
        return excess;
    }

    /**
     * Counts a row, and returns the bytes received for the current group of {@code MAX_ROWS} rows, or 0 without access
     * to the socket. It starts at the second row, so a single row needs no socket lookup.
     */
    private long measure() {
        long index = rows++;
        if (index == 1 && session.socket().orElse(null) instanceof NettySocket netty) {
            socket = netty;
        }
        long received = socket == null ? 0 : socket.receivedBytes();
        if (index % MAX_ROWS == 1) {
            bytesAtMark = received;
        }
        return received - bytesAtMark;
    }

    /**
     * Completes when the published rows are consumed, so that the next may be fetched. In {@code WIDE} mode, a stalled
     * reader also ends the wait, and switches to {@code STALLED}. The other modes wait without a timeout.
     *
     * @param consumed one signal for each published row, which completes when the reader has consumed it
     */
    Mono<Void> awaitRoom(List<Mono<Void>> consumed) {
        return mode == Mode.WIDE
                ? untilStalled(consumed, () -> mode = Mode.STALLED, Schedulers.parallel())
                : Mono.when(consumed);
    }

    /** Completes when all rows are consumed, or the reader has stalled. The timeout restarts with each row. */
    static Mono<Void> untilStalled(List<Mono<Void>> consumed, Runnable onStall, Scheduler timer) {
        return Flux.fromIterable(consumed)
                .concatMap(row -> row.thenReturn(true))
                .timeout(STALL_TIMEOUT, Mono.fromRunnable(onStall), timer)
                .then();
    }
}
