package io.reactivelock.sql.internal.drivers;

import java.net.SocketOption;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.net.ExtendedSocketOptions;
import reactor.util.Loggers;

/**
 * The settings with which TCP fails a connection 30 s after the last packet of its peer. The idle time comes last,
 * because Linux then counts the silence so far.
 */
enum KeepAliveTime {
    INTERVAL("TCP_KEEPINTVL", 5),
    COUNT("TCP_KEEPCNT", 4),
    IDLE("TCP_KEEPIDLE", 10);

    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private final String nativeName;
    private final int value;

    KeepAliveTime(String nativeName, int value) {
        this.nativeName = nativeName;
        this.value = value;
    }

    String nativeName() {
        return nativeName;
    }

    int value() {
        return value;
    }

    /** Returns the JDK's option, unless the runtime lacks the module {@code jdk.net}. */
    Optional<SocketOption<Integer>> ofJdk() {
        try {
            return Optional.of(
                    switch (this) {
                        case INTERVAL -> ExtendedSocketOptions.TCP_KEEPINTERVAL;
                        case COUNT -> ExtendedSocketOptions.TCP_KEEPCOUNT;
                        case IDLE -> ExtendedSocketOptions.TCP_KEEPIDLE;
                    });
        } catch (NoClassDefFoundError withoutModule) {
            if (!HAS_WARNED.getAndSet(true)) {
                Loggers.getLogger(KeepAliveTime.class)
                        .warn("The Java module jdk.net is missing, so the guard may find a dead connection only at its"
                                + " silenceLimit. Start Java with --add-modules jdk.net.");
            }
            return Optional.empty();
        }
    }
}
