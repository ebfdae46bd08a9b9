package io.reactivelock.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.SignalSubscribers;
import io.reactivelock.spi.LossSignals;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;

/** Reports this client's leases that end on the server. One watch covers all of them. */
final class EtcdLosses implements LossSignals {
    private final EtcdKeys keys;
    private final LeasePool leases;
    private final KeyWatches watches;
    private final SignalSubscribers<Holder> signals = new SignalSubscribers<>();
    private final AtomicBoolean watching = new AtomicBoolean();

    EtcdLosses(EtcdKeys keys, LeasePool leases, KeyWatches watches) {
        this.keys = keys;
        this.leases = leases;
        this.watches = watches;
    }

    @Override
    public Flux<Holder> losses() {
        return Flux.defer(() -> {
            if (watching.compareAndSet(false, true)) {
                watches.watch(keys.users(), keys.usersEnd(), leases.firstUsedAt(), this::ended);
            }
            return signals.flux(List.of());
        });
    }

    private void ended(KeyValue user) {
        Holder holder = Holder.parse(user.getValue().toStringUtf8());
        if (leases.ended(user.getLease(), holder)) {
            signals.emit(holder);
        }
    }
}
