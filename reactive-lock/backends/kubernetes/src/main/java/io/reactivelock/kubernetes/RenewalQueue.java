package io.reactivelock.kubernetes;

import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * The renewals that wait for their turn, at most one for each lease. A client repeats a renewal that is not answered
 * soon, so on a slow server the repeats would otherwise fill the queue faster than it drains. (H21)
 */
final class RenewalQueue {
    private final Lane lane;
    private final Function<Renewal, Mono<RenewalResult>> send;
    private final Map<Key, Place> places = new ConcurrentHashMap<>();

    private record Key(String name, Holder holder) {}

    /** A place in the queue. Its write starts after all calls that share it, so its result holds for each of them. */
    private final class Place {
        volatile Renewal newest;
        final Mono<RenewalResult> result;

        Place(Key key, Renewal first) {
            newest = first;
            result = lane.run(Mono.defer(() -> places.remove(key, this) ? send.apply(newest) : Mono.empty()))
                    .doOnCancel(() -> places.remove(key, this))
                    .share();
        }
    }

    RenewalQueue(Function<Renewal, Mono<RenewalResult>> send, Scheduler timer) {
        this.send = send;
        lane = new Lane(LeaseApi.RENEWALS_AT_A_TIME, timer);
    }

    /** Emits the result, or completes empty if the renewal was dropped. */
    Mono<RenewalResult> renew(Renewal renewal) {
        return Mono.defer(() -> places.compute(new Key(renewal.name(), renewal.holder()), (key, waiting) -> {
                    Place place = waiting == null ? new Place(key, renewal) : waiting;
                    place.newest = renewal;
                    return place;
                })
                .result);
    }

    /** Drops the waiting renewal of a lease that has ended. */
    void drop(String name, Holder holder) {
        places.remove(new Key(name, holder));
    }
}
