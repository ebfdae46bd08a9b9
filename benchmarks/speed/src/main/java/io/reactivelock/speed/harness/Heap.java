package io.reactivelock.speed.harness;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Measurements of this JVM's heap after garbage collection. */
public final class Heap {
    private static final Pattern LINE = Pattern.compile("(?m)^ *\\d+: +(\\d+) +\\d+ +(\\S+)");

    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(200);
    private static final int LOOKS = 10;
    private static final long SETTLED = 64 * 1024;

    private Heap() {}

    /** Returns the heap usage in bytes once it stops falling. Closed clients free their memory gradually. */
    public static long used() {
        // Held leases must be renewed meanwhile. A pause therefore follows even a slow collection, and no collection
        // occupies a thread of the clients' timers.
        return Objects.requireNonNull(Mono.delay(BETWEEN_LOOKS, Schedulers.boundedElastic())
                .map(tick -> collected())
                .repeat()
                .buffer(LOOKS, 1)
                .takeUntil(looks -> looks.get(0) - looks.get(LOOKS - 1) < SETTLED)
                .map(looks -> looks.get(LOOKS - 1))
                .blockLast());
    }

    private static long collected() {
        System.gc();
        System.gc(); // collects the references that the first collection cleared
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /**
     * Counts the live instances of each class, using the JVM's class histogram.
     *
     * @param prefix the prefix of the class names to count
     * @param except the prefix of the class names to skip
     */
    public static Map<String, Long> instances(String prefix, String except) {
        String histogram;
        try {
            histogram = (String) ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[0]},
                            new String[] {String[].class.getName()});
        } catch (JMException e) {
            throw new BenchmarkException("Cannot read the heap histogram of this JVM: " + e, e);
        }
        Map<String, Long> instances = new HashMap<>();
        Matcher matcher = LINE.matcher(histogram);
        while (matcher.find()) {
            String name = matcher.group(2);
            if (name.startsWith(prefix) && !name.startsWith(except)) {
                instances.merge(name, Long.parseLong(matcher.group(1)), Long::sum);
            }
        }
        return instances;
    }
}
