package io.reactivelock.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.shared.internal.StreamDemand;
import io.reactivelock.shared.internal.tokens.RefusableLease;
import java.time.Duration;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;

/**
 * The user's reference to a lease. The engine holds only the {@link NamedLease} strongly, so it notices when the handle
 * becomes unreachable, and stops renewing a lease that can never be released. (C9)
 */
class LeaseHandle implements Lease, RefusableLease, StreamDemand.Source {
    final NamedLease lease;

    /** The number of scoped leases around this one. It is set before the work starts, which publishes it. */
    int depth;

    LeaseHandle(NamedLease lease) {
        this.lease = lease;
    }

    @Override
    public String name() {
        return lease.name();
    }

    @Override
    public String group() {
        return lease.group();
    }

    @Override
    public FencingToken token() {
        return lease.token();
    }

    @Override
    public Holder backendHolder() {
        return lease.backendHolder();
    }

    @Override
    public Duration remaining() {
        return lease.remaining();
    }

    @Override
    public boolean isValid() {
        return lease.isValid();
    }

    @Override
    public Mono<LeaseLoss> lost() {
        return lease.lost();
    }

    @Override
    public Mono<Boolean> renewFor(Duration leaseTime) {
        return lease.renewFor(leaseTime);
    }

    @Override
    public Mono<Boolean> holdAtLeastFor(Duration time) {
        return lease.holdAtLeastFor(time);
    }

    @Override
    public boolean holdAtMostFor(Duration time) {
        return lease.holdAtMostFor(time);
    }

    @Override
    public void dropMinimumHold() {
        if (!isReentry()) {
            lease.dropMinimumHold();
        }
    }

    @Override
    public StreamDemand trackDemand() {
        return StallWarning.start(lease);
    }

    /** Returns an inner class, which keeps this handle reachable while a subscription is still possible. */
    @Override
    public Mono<Boolean> release() {
        return new Mono<Boolean>() {
            @Override
            public void subscribe(CoreSubscriber<? super Boolean> actual) {
                lease.release(actual);
            }
        };
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
