package io.reactivelock.etcd;

import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Renews leases: checks that their entries exist, and keeps their etcd leases alive. */
final class EtcdRenewals {
    /** The default limit of operations in one etcd transaction. */
    private static final int PART = 128;

    private final LockEntries entries;
    private final KeepAlive keepAlive;
    private final EntryEnds ends;

    EtcdRenewals(LockEntries entries, KeepAlive keepAlive, EntryEnds ends) {
        this.entries = entries;
        this.keepAlive = keepAlive;
        this.ends = ends;
    }

    Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.range(0, (renewals.size() + PART - 1) / PART)
                .map(i -> renewals.subList(i * PART, Math.min(renewals.size(), (i + 1) * PART)))
                .flatMap(part -> entries.find(part).flatMapMany(found -> renew(part, found)));
    }

    private Flux<RenewalResult> renew(List<Renewal> renewals, Map<Renewal, LockEntry> found) {
        Set<Long> lasting = found.entrySet().stream()
                .filter(entry -> entry.getValue().lasts(entry.getKey().leaseTime()))
                .map(entry -> entry.getValue().lease())
                .collect(Collectors.toSet());
        return keepAlive
                .renew(renewals.get(0).name(), lasting)
                .flatMapMany(alive -> Flux.fromIterable(renewals).flatMap(due -> {
                    LockEntry own = found.get(due);
                    return own == null || own.lasts(due.leaseTime())
                            ? Mono.just(result(due, own != null && alive.contains(own.lease())))
                            : change(due);
                }));
    }

    /** Moves the entry to another etcd lease, because a TTL cannot be changed. */
    private Mono<RenewalResult> change(Renewal due) {
        return entries.read(due.name()).flatMap(state -> {
            int place = state.placeOf(due.holder());
            if (place < 0) {
                return Mono.just(result(due, false));
            }
            LockEntry own = state.entries().get(place);
            return entries.change(state, own, due.leaseTime(), own.raised())
                    .flatMap(changed -> changed.justWritten() ? Mono.just(result(due, true)) : change(due));
        });
    }

    private RenewalResult result(Renewal due, boolean alive) {
        if (!alive) {
            return new RenewalResult.Lost(due.holder());
        }
        ends.endAfter(due.leaseTime(), due.name(), due.holder());
        return new RenewalResult.Renewed(due.holder(), due.leaseTime());
    }
}
