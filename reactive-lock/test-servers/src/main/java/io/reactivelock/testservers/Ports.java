package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A source of free ports for servers that need their port before they start. The ports lie below the ephemeral range,
 * so the operating system cannot assign one to another socket before the server binds it. Each port is reserved until
 * this JVM exits, so the JVMs of a parallel build never get the same one. Thread-safe.
 */
public final class Ports {
    /** The last port below the ephemeral range, which starts at 32,768 on Linux and at 49,152 on other systems. */
    static final int LAST = 32_767;

    private static final int FIRST = 10_000;
    private static final int ATTEMPTS = 5;

    /** A file with one lock for each reserved port. Never closed, because that would drop all locks of this JVM. */
    private static final AsynchronousFileChannel RESERVATIONS = openReservations();

    /** The next candidate. It starts at random, so that a new JVM avoids the ports of one that has just exited. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(LAST));

    private Ports() {}

    /** Starts a server on the given port, or fails. */
    interface Start<S> {
        S on(int port) throws IOException;
    }

    /**
     * Starts a server on a free port. Retries with another port if a different process binds the port first. Any other
     * failure is thrown immediately.
     */
    static <S> S tryUntilFree(Start<S> start) {
        return tryUntilFree(0, start);
    }

    /**
     * Like {@link #tryUntilFree(Start)}, for a server that binds a second port.
     *
     * @param offset the distance from the first port to the second; 0 if there is no second port
     */
    static <S> S tryUntilFree(int offset, Start<S> start) {
        for (int attempt = 1; ; attempt++) {
            int port = free(offset);
            try {
                return start.on(port);
            } catch (IOException e) {
                if (attempt == ATTEMPTS || areFree(port, offset)) {
                    throw new UncheckedIOException(
                            "could not start a server on port " + port + ": " + e.getMessage(), e);
                }
            }
        }
    }

    /** {@return a free loopback port, different on each call} */
    public static int free() {
        return free(0);
    }

    private static int free(int offset) {
        while (true) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), LAST - offset - FIRST + 1);
            // the reservation comes first, because the probe itself takes the port for a moment
            if (reserve(port) && (offset == 0 || reserve(port + offset)) && areFree(port, offset)) {
                return port;
            }
        }
    }

    /** Returns false if this or another JVM has reserved the port before. */
    static boolean reserve(int port) {
        try {
            return RESERVATIONS.tryLock(port, 1, false) != null;
        } catch (OverlappingFileLockException ofThisJvm) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException("could not reserve port " + port, e);
        }
    }

    /** An interrupt would close an ordinary {@code FileChannel}. */
    private static AsynchronousFileChannel openReservations() {
        Path file = Path.of(
                System.getProperty("java.io.tmpdir"),
                "reactive-lock-ports-" + System.getProperty("user.name").hashCode());
        try {
            return AsynchronousFileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException("could not open " + file, e);
        }
    }

    private static boolean areFree(int port, int offset) {
        return isFree(port) && isFree(port + offset);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
