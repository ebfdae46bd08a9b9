package io.reactivelock.testkit;

import io.reactivelock.LockBackendException;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;
import reactor.core.publisher.Mono;

/**
 * The calls for leases that must expire during a test. A backend may give up a call that takes longer than its lease
 * time, so a slow server is asked for a longer lease. A failure that comes sooner is the backend's fault.
 */
final class ShortLeases {
    private ShortLeases() {}

    /**
     * Renews a lease for a short time. Returns false if the backend reported it lost after that time had passed: such a
     * reply is correct, and shows nothing.
     *
     * @throws AssertionError if the renewal failed otherwise
     */
    static boolean shorten(Contender holder, Duration leaseTime, ContractTime time) {
        long sent = time.nanos();
        boolean isRenewed = holder.renew(leaseTime);
        if (!isRenewed && time.nanos() - sent < leaseTime.toNanos()) {
            throw new AssertionError("The lease of " + holder.holder() + " must be renewed, but was lost");
        }
        return isRenewed;
    }

    /** Repeats a test with twice the lease time for as long as it returns false, because its lease ended too soon. */
    static void lengthen(Duration shortest, Duration limit, Predicate<Duration> test) {
        for (Duration leaseTime = shortest; leaseTime.compareTo(limit) < 0; leaseTime = leaseTime.multipliedBy(2)) {
            if (test.test(leaseTime)) {
                return;
            }
        }
        throw new AssertionError("No lease below " + limit + " lasted until the backend had replied");
    }

    static <T> Mono<T> call(Duration leaseTime, ContractTime time, Function<Duration, Mono<T>> call) {
        return Mono.defer(() -> {
            long sent = time.nanos();
            return call.apply(leaseTime).onErrorResume(LockBackendException.class, failure -> {
                Duration taken = Duration.ofNanos(time.nanos() - sent);
                return failure.isTransient() && taken.compareTo(leaseTime) > 0
                        ? call(taken, time, call)
                        : Mono.error(failure);
            });
        });
    }
}
