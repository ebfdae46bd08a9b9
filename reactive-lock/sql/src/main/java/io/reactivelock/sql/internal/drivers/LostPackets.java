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
 * A snapshot of how many TCP retransmissions or probes are unanswered on some sockets. The guard and the lock backends
 * take one when a reply is overdue, to tell a dead connection from a slow server, which still acknowledges packets.
 *
 * <p>TCP keep-alive pauses while data is unacknowledged, and the JDK's sockets cannot set {@code TCP_USER_TIMEOUT}, so
 * only Linux's {@code /proc/net/tcp} shows that a request is lost. On other systems all counts are zero.
 */
public final class LostPackets {

    /** The number of unacknowledged retransmissions that prove a connection dead. */
    public static final int DEAD = 7;

    /** The retransmission timeout that {@link #DEAD} retransmissions leave on a fast network, in units of 10 ms. */
    private static final int DEAD_TIMEOUT = 2560;

    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));
    /** The value of the {@code st} column for an established connection. */
    private static final String ESTABLISHED = "01";

    /** The count for each socket. If sockets with different addresses have the same ports, the lowest count wins. */
    private final Map<DriverSocket.Ports, Integer> unanswered = new HashMap<>();

    private LostPackets() {}

    /**
     * Takes a snapshot for each subscription, on {@code Schedulers.boundedElastic()} because reading the files blocks.
     */
    public static Mono<LostPackets> read(Collection<DriverSocket> sockets) {
        Set<DriverSocket.Ports> ports =
                sockets.stream().flatMap(socket -> socket.ports().stream()).collect(Collectors.toSet());
        return Mono.fromCallable(() -> readNow(ports)).subscribeOn(Schedulers.boundedElastic());
    }

    /**
     * Takes a snapshot on the calling thread. Returns null if the read fails on an interrupted thread, as after a
     * cancellation, because an error would then go to Reactor's {@code onErrorDropped} hook.
     */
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

    /** Parses rows of {@code /proc/net/tcp}. */
    public static LostPackets of(Set<DriverSocket.Ports> wanted, Stream<String> rows) {
        LostPackets found = new LostPackets();
        rows.map(row -> row.trim().split(" +", 14))
                .filter(columns -> columns.length > 12 && columns[3].equals(ESTABLISHED))
                .forEach(columns -> {
                    DriverSocket.Ports ports = new DriverSocket.Ports(port(columns[1]), port(columns[2]));
                    if (wanted.contains(ports)) {
                        found.unanswered.merge(ports, unanswered(columns), Math::min);
                    }
                });
        return found;
    }

    /**
     * Reads the counts of retransmissions and probes. After an outage, Linux takes its length for the round-trip time,
     * and retransmits only once in up to two minutes. Data that waits for such a timer counts as {@link #DEAD}.
     */
    private static int unanswered(String[] columns) {
        int counted = Math.max(Integer.parseInt(columns[6], 16), Integer.parseInt(columns[8]));
        boolean isBackedOff = columns[5].startsWith("01:") && Integer.parseInt(columns[12]) >= DEAD_TIMEOUT;
        return isBackedOff ? Math.max(counted, DEAD) : counted;
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    /**
     * Returns the number of consecutive unanswered retransmissions or probes, whichever is higher. Zero does not prove
     * that the peer is alive: it is also the result for a socket that was not requested or not established.
     */
    public int unanswered(DriverSocket socket) {
        return socket.ports().map(ports -> unanswered.getOrDefault(ports, 0)).orElse(0);
    }
}
