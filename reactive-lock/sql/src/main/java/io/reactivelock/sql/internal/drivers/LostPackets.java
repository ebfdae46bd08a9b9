package io.reactivelock.sql.internal.drivers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The packets that the peers of some sockets have not answered. TCP keep-alive pauses while data is unacknowledged, and
 * Java cannot set {@code TCP_USER_TIMEOUT}, so only the system's table shows that a request is lost. Linux has that
 * table. Elsewhere no packet is known to be lost.
 */
public final class LostPackets {

    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));
    private static final String ESTABLISHED = "01";

    /** Sockets with different addresses can have the same ports, and then the healthiest one counts. */
    private final Map<DriverSocket.Ports, Integer> unanswered = new HashMap<>();

    private LostPackets() {}

    /** Reads the system's table for each subscription, on a thread that may block. */
    public static Mono<LostPackets> read(Collection<DriverSocket> wires) {
        Set<DriverSocket.Ports> ports =
                wires.stream().flatMap(wire -> wire.ports().stream()).collect(Collectors.toSet());
        return Mono.fromCallable(() -> readNow(ports)).subscribeOn(Schedulers.boundedElastic());
    }

    /** Returns null if a cancel interrupts the reading. An error would then reach Reactor's hook for dropped errors. */
    static @Nullable LostPackets readNow(Set<DriverSocket.Ports> ports) {
        try {
            return of(ports, TABLES.stream().filter(Files::isReadable).flatMap(LostPackets::rows));
        } catch (UncheckedIOException e) {
            if (Thread.currentThread().isInterrupted()) {
                return null;
            }
            throw e;
        }
    }

    @SuppressWarnings("StreamResourceLeak") // flatMap closes the stream
    private static Stream<String> rows(Path table) {
        try {
            return Files.lines(table);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Finds some sockets in rows of {@code /proc/net/tcp}. The seventh column counts repeats, and the ninth probes. */
    public static LostPackets of(Set<DriverSocket.Ports> wanted, Stream<String> rows) {
        LostPackets found = new LostPackets();
        rows.map(row -> row.trim().split(" +", 10))
                .filter(columns -> columns.length > 8 && columns[3].equals(ESTABLISHED))
                .forEach(columns -> {
                    DriverSocket.Ports ports = new DriverSocket.Ports(port(columns[1]), port(columns[2]));
                    if (wanted.contains(ports)) {
                        int packets = Math.max(Integer.parseInt(columns[6], 16), Integer.parseInt(columns[8]));
                        found.unanswered.merge(ports, packets, Math::min);
                    }
                });
        return found;
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    /** Returns the number of repeats or probes in a row that the peer of a socket has not answered. */
    public int unanswered(DriverSocket wire) {
        return wire.ports().map(ports -> unanswered.getOrDefault(ports, 0)).orElse(0);
    }
}
