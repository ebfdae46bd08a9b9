package io.reactivelock.testservers;

import io.reactivelock.testservers.TcpFaults.Cut;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a proxied connection, with a reader thread and a writer thread. One lock guards the faults, which
 * are applied to each chunk as it arrives. Bytes are therefore counted only after the faults were applied to them, and
 * before the receiver gets them.
 */
final class TcpPipe {
    private static final int CHUNK = 8192;
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final Socket from;
    private final Socket to;
    private final Events events;

    private final Lock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Queue<Chunk> chunks = new ArrayDeque<>();
    private long delayNanos;
    private boolean held;
    private long arrivals;

    /** The number of the last chunk that may pass although the pipe is held. */
    private long steppedTo;

    private boolean severed;
    private long forward = UNLIMITED;
    private @Nullable CutPoint cutPoint;
    private int readSize = CHUNK;
    private long readPauseNanos;

    /**
     * The callbacks from a pipe to its connection. They run on the pipe's threads.
     *
     * @param arrived receives the number of bytes that arrived
     * @param cutting runs before the last bytes ahead of a cut point are forwarded; no others may follow in either
     *     direction
     * @param cut runs after these bytes were forwarded
     * @param ended runs when the stream has ended and all bytes were forwarded
     */
    record Events(LongConsumer arrived, Runnable cutting, Consumer<Cut> cut, Runnable ended) {}

    /** A pending cut. Several connections may share it, but only one executes it. */
    record CutOrder(Cut cut, AtomicBoolean open) {
        CutOrder(Cut cut) {
            this(cut, new AtomicBoolean(true));
        }

        boolean take() {
            return open.compareAndSet(true, false);
        }
    }

    private record CutPoint(long bytes, CutOrder order) {}

    /** The bytes that remain after the faults were applied. The last chunk records how the stream ended. */
    private static final class Chunk {
        final byte[] bytes;
        final @Nullable Cut cut;
        final boolean last;
        final long number;
        final long arrivedNanos = System.nanoTime();

        Chunk(byte[] bytes, @Nullable Cut cut, boolean last, long number) {
            this.bytes = bytes;
            this.cut = cut;
            this.last = last;
            this.number = number;
        }
    }

    TcpPipe(Socket from, Socket to, Events events) {
        this.from = from;
        this.to = to;
        this.events = events;
    }

    void start(String name) {
        Threads.daemon(name + " reader", this::read);
        Threads.daemon(name + " writer", this::write);
    }

    private void read() {
        byte[] buffer = new byte[CHUNK];
        Cut end = Cut.FIN;
        try {
            int count;
            while ((count = from.getInputStream().read(buffer, 0, nextReadSize())) >= 0) {
                Chunk left = afterFaults(buffer, count);
                events.arrived.accept(count);
                if (left.bytes.length > 0) {
                    update(() -> chunks.add(left));
                }
            }
        } catch (IOException e) {
            end = Cut.RESET; // pass the reset on to the other side
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Cut how = end;
        update(() -> chunks.add(new Chunk(new byte[0], how, true, arrivals)));
    }

    private void write() {
        try {
            Chunk chunk = take();
            while (!chunk.last) {
                pass(chunk);
                chunk = take();
            }
            if (!isSevered() && chunk.cut != null) {
                end(to, chunk.cut);
            }
        } catch (IOException e) {
            sever(); // the receiver is gone; the other pipe, which reads from it, tells the sender
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        events.ended.run();
    }

    /** Ends the stream towards one side with a FIN or a reset. */
    static void end(Socket socket, Cut cut) throws IOException {
        try {
            if (cut == Cut.RESET) {
                socket.setSoLinger(true, 0);
                socket.close();
            } else {
                socket.shutdownOutput();
            }
        } catch (SocketException e) {
            if (!socket.isClosed() && !socket.isOutputShutdown()) {
                throw e;
            } // otherwise it has already ended, by itself or by another cut
        }
    }

    private void pass(Chunk chunk) throws IOException {
        if (chunk.cut != null) {
            events.cutting.run();
        } else if (isSevered()) {
            return;
        }
        to.getOutputStream().write(chunk.bytes);
        if (chunk.cut != null) {
            events.cut.accept(chunk.cut);
        }
    }

    private Chunk afterFaults(byte[] buffer, int count) {
        lock.lock();
        try {
            int length = (int) Math.min(count, forward);
            Cut cut = null;
            if (cutPoint != null && cutPoint.bytes <= length) {
                if (cutPoint.order.take()) {
                    length = (int) cutPoint.bytes;
                    cut = cutPoint.order.cut;
                    forward = 0;
                }
                cutPoint = null;
            } else if (cutPoint != null) {
                cutPoint = new CutPoint(cutPoint.bytes - length, cutPoint.order);
            }
            if (forward != UNLIMITED) {
                forward = Math.max(0, forward - length);
            }
            return new Chunk(Arrays.copyOf(buffer, length), cut, false, ++arrivals);
        } finally {
            lock.unlock();
        }
    }

    private int nextReadSize() throws InterruptedException {
        lock.lock();
        try {
            long left = readPauseNanos;
            while (left > 0 && readPauseNanos > 0) {
                left = changed.awaitNanos(left);
            }
            return readSize;
        } finally {
            lock.unlock();
        }
    }

    private Chunk take() throws InterruptedException {
        lock.lock();
        try {
            while (true) {
                Chunk head = chunks.peek();
                if (head == null || (held && head.number > steppedTo)) {
                    changed.await();
                    continue;
                }
                long early = head.arrivedNanos + delayNanos - System.nanoTime();
                if (early <= 0) {
                    return chunks.remove();
                }
                changed.awaitNanos(early);
            }
        } finally {
            lock.unlock();
        }
    }

    void forwardOnly(long bytes) {
        update(() -> forward = bytes);
    }

    void hold() {
        update(() -> {
            held = true;
            steppedTo = -1;
        });
    }

    /** Forwards the chunks that have arrived, and holds later ones. */
    void step() {
        update(() -> steppedTo = arrivals);
    }

    void release() {
        update(() -> held = false);
    }

    void delay(Duration delay) {
        update(() -> delayNanos = delay.toNanos());
    }

    void drainSlowly(int bytes, Duration pause) {
        update(() -> {
            readSize = Math.min(bytes, CHUNK);
            readPauseNanos = pause.toNanos();
        });
    }

    void cutAfter(long bytes, CutOrder order) {
        update(() -> cutPoint = new CutPoint(bytes, order));
    }

    void heal() {
        update(() -> {
            forward = UNLIMITED;
            held = false;
            delayNanos = 0;
            cutPoint = null;
            readSize = CHUNK;
            readPauseNanos = 0;
        });
    }

    /** Permanently drops all bytes that have not been forwarded. */
    void sever() {
        update(() -> {
            heal(); // in the same step, or the writer could forward held bytes before it sees the cut
            severed = true;
            forward = 0;
        });
    }

    private boolean isSevered() {
        lock.lock();
        try {
            return severed;
        } finally {
            lock.unlock();
        }
    }

    private void update(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
