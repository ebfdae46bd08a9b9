package io.reactivelock.testkit;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Collector of the reports of Netty's leak detector in this JVM. Must be initialized before Netty's buffers. */
final class BufferLeaks {
    private static final Queue<String> FOUND = new ConcurrentLinkedQueue<>();

    /**
     * Matches request buffers of r2dbc-postgresql. Only the driver holds them, and it leaks some when their connection
     * ends: Reactor Netty 1.3.7 has by then swapped in a closed channel, which throws before it takes the buffer, and
     * driver 1.1.1 does not release the parameters of an abandoned request (pgjdbc/r2dbc-postgresql#717). Reply buffers
     * are still reported, because a caller can leak them by leaving a reply unread.
     */
    private static final Pattern REQUEST_OF_R2DBC =
            Pattern.compile("io\\.r2dbc\\.postgresql\\.(message\\.frontend\\.|codec\\.\\w+\\.lambda\\$\\w*[eE]ncode)");

    /** Matches request buffers of r2dbc-mariadb, which leaks them in the same way when their connection has ended. */
    private static final Pattern REQUEST_OF_MARIADB =
            Pattern.compile("org\\.mariadb\\.r2dbc\\.client\\.MariadbPacketEncoder\\.");

    /** Matches the stack frames that are the same for every test. */
    private static final Pattern RUNNER =
            Pattern.compile("\\s+(java\\.base/|org\\.junit\\.|org\\.apache\\.maven\\.).*");

    static {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
        ResourceLeakDetectorFactory.setResourceLeakDetectorFactory(new Recorders());
    }

    private BufferLeaks() {}

    /** Starts collecting reports. */
    static void watch() {
        // calling this method runs the static initializer
    }

    /** Triggers leak detection and returns the leaks found since the last call. */
    static List<String> take() {
        System.gc();
        // the detector checks for garbage-collected buffers on each allocation
        ByteBufAllocator.DEFAULT.buffer().release();
        List<String> taken = new ArrayList<>();
        for (String leak = FOUND.poll(); leak != null; leak = FOUND.poll()) {
            taken.add(leak);
        }
        return taken;
    }

    private static String withoutRunner(String records) {
        return records.lines().filter(line -> !RUNNER.matcher(line).matches()).collect(Collectors.joining("\n"));
    }

    private static final class Recorders extends ResourceLeakDetectorFactory {
        @Override
        @SuppressWarnings("deprecation") // the only abstract method; the other overloads delegate to it
        public <T> ResourceLeakDetector<T> newResourceLeakDetector(Class<T> resource, int interval, long maxActive) {
            return new Recorder<>(resource, interval);
        }
    }

    private static final class Recorder<T> extends ResourceLeakDetector<T> {
        Recorder(Class<?> resource, int interval) {
            super(resource, interval);
        }

        @Override
        protected boolean needReport() {
            return true;
        }

        @Override
        protected void reportTracedLeak(String type, String records) {
            if (!REQUEST_OF_R2DBC.matcher(records).find()
                    && !REQUEST_OF_MARIADB.matcher(records).find()) {
                FOUND.add(type + " was not released:" + withoutRunner(records));
            }
        }

        @Override
        protected void reportUntracedLeak(String type) {
            FOUND.add(type + " was not released");
        }
    }
}
