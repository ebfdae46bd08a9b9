package io.reactivelock.sql.internal.drivers;

import io.reactivelock.shared.internal.Warnings;
import java.net.SocketOption;
import java.util.Optional;
import jdk.net.ExtendedSocketOptions;

/**
 * The TCP keep-alive options that fail a connection without unacknowledged data 30 s after the peer's last packet: 10 s
 * of idle time, then four probes 5 s apart. The guard enables them only once a call has waited 5 s for a silent server,
 * and restores the socket's settings afterwards. {@link JdbcSocket} and {@link NettySocket} set them in declaration
 * order. The idle time comes last, because Linux counts the time that has already passed, and may start probing at
 * once.
 */
enum KeepAliveOption {
    INTERVAL("TCP_KEEPINTVL", 5),
    COUNT("TCP_KEEPCNT", 4),
    IDLE("TCP_KEEPIDLE", 10);

    /** The option's name in Netty's native transports. */
    final String nativeName;

    /** A time in seconds, or the number of probes. */
    final int value;

    KeepAliveOption(String nativeName, int value) {
        this.nativeName = nativeName;
        this.value = value;
    }

    /** Returns the JDK's option. If the runtime lacks the module {@code jdk.net}, it warns once and returns empty. */
    Optional<SocketOption<Integer>> jdkOption() {
        try {
            return Optional.of(
                    switch (this) {
                        case INTERVAL -> ExtendedSocketOptions.TCP_KEEPINTERVAL;
                        case COUNT -> ExtendedSocketOptions.TCP_KEEPCOUNT;
                        case IDLE -> ExtendedSocketOptions.TCP_KEEPIDLE;
                    });
        } catch (NoClassDefFoundError withoutModule) {
            Warnings.logOnce("The Java module jdk.net is missing, so the guard may find a dead connection only at its"
                    + " silenceLimit. Start Java with --add-modules jdk.net.");
            return Optional.empty();
        }
    }
}
