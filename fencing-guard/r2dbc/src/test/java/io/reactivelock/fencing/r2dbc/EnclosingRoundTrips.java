package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Counts the round trips of a write under more and more enclosing locks.
 *
 * @param proxy the proxy through which both calls reach the database
 */
public record EnclosingRoundTrips(TcpProxy proxy, Function<Lease, Mono<?>> advance, Function<Lease, Mono<?>> write) {

    public void assertAtMostTwoMoreThanUnderOneLock(LockClient locks) {
        List<Lease> held = new ArrayList<>();
        Context context = Context.empty();
        int alone = 0;
        for (int count : new int[] {1, 2, 10, 100}) {
            while (held.size() < count) {
                LockRequest request = LockRequest.of(UUID.randomUUID().toString())
                        .waitTime(PATIENCE)
                        .leaseTime(Duration.ofHours(1));
                Lease lease = Objects.requireNonNull(locks.acquire(request).block(PATIENCE));
                advance.apply(lease).contextWrite(lease::putInto).block(PATIENCE);
                held.add(lease);
                context = lease.putInto(context);
            }
            Mono<?> call = write.apply(held.get(count - 1)).contextWrite(context);
            int trips = new RoundTrips(proxy).fewest(count == 1 ? 0 : alone + 2, () -> call);
            if (count == 1) {
                alone = trips;
            } else {
                assertThat(trips).describedAs("under %s locks", count).isBetween(alone, alone + 2);
            }
        }
    }
}
