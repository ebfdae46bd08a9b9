package io.reactivelock.speed;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/**
 * The machine on which the benchmarks run.
 *
 * @param model the name of the processor, or an empty string if the system does not report it
 * @param processors the number of processors
 * @param busy the CPU usage before the run, from 0 to 1, or negative if the system does not report it
 */
record Machine(String model, int processors, double busy) {
    private static final Duration LOOK = Duration.ofSeconds(2);
    private static final double QUIET = 0.25;

    /**
     * Samples the CPU usage for two seconds. The load average is unsuitable because it covers the last minute, which
     * may include the build of the benchmarks.
     */
    static Machine now() {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        system.getCpuLoad(); // starts the sample: each call reports the load since the previous call
        Mono.delay(LOOK).block();
        return new Machine(processorModel(), Runtime.getRuntime().availableProcessors(), system.getCpuLoad());
    }

    private static String processorModel() {
        Path linux = Path.of("/proc/cpuinfo");
        if (!Files.isReadable(linux)) {
            return "";
        }
        try (Stream<String> lines = Files.lines(linux)) {
            return lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        String text = "Java " + Runtime.version() + ", " + processors + " processors"
                + (model.isEmpty() ? "" : " (" + model + ")");
        if (busy < QUIET) {
            return text + ".";
        }
        return text
                + String.format(
                        Locale.ROOT,
                        ". **The machine was busy before the run started (%.0f %% CPU usage), so the timings are unreliable.**",
                        100 * busy);
    }
}
