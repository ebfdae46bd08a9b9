package io.reactivelock.operate.page;

import io.reactivelock.Holder;
import io.reactivelock.operate.ClientInfo;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** A bounded cache of the clients' descriptions. Thread-safe. */
final class ClientInfoCache {
    private static final Logger LOG = Loggers.getLogger(LockPage.class);
    private static final int SIZE = 1000;
    private static final Duration KEPT = Duration.ofMinutes(5);

    /** A new client stores its description just after its first request. */
    private static final Duration ABSENCE_KEPT = Duration.ofSeconds(3);

    private final LockSource source;
    private final Map<Long, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    ClientInfoCache(LockSource source) {
        this.source = source;
    }

    /** Returns the description, if any. A failure leaves the client's id on the page, and hides no lock. */
    Mono<Optional<ClientInfo>> describe(Holder holder) {
        return Mono.defer(() -> Mono.justOrEmpty(fresh(holder.client())))
                .map(Entry::info)
                .switchIfEmpty(Mono.defer(() -> source.operations()
                        .client(holder)
                        .doOnError(failure -> LOG.debug("a client's description cannot be read", failure))
                        .onErrorComplete()
                        .singleOptional()
                        .doOnNext(info -> remember(holder.client(), info))));
    }

    private synchronized Optional<Entry> fresh(long client) {
        return Optional.ofNullable(entries.get(client)).filter(entry -> source.now() < entry.until());
    }

    private synchronized void remember(long client, Optional<ClientInfo> info) {
        entries.put(client, new Entry(info, source.now() + (info.isPresent() ? KEPT : ABSENCE_KEPT).toMillis()));
        if (entries.size() > SIZE) {
            entries.remove(entries.keySet().iterator().next());
        }
    }

    private record Entry(Optional<ClientInfo> info, long until) {}
}
