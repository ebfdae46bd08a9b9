package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.GuardContract.await;

import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** The counter of the round trips through a proxy. */
public record RoundTrips(TcpProxy proxy) {
    /**
     * The guard asks whether an application's session still exists if its last statement began 500 ms or more before
     * the commit. With delayed replies that is always so, and costs this many round trips.
     */
    public static final int OF_A_LATE_COMMIT = ReplyDelay.isSet() ? 1 : 0;

    /** The time for the rest of a pipeline to arrive. A later part counts as a round trip, so the test tries again. */
    private static final Duration SETTLE = Duration.ofMillis(15);

    /**
     * Warms up, and returns the fewest round trips of up to ten tries. Stops at a try that needs at most
     * {@code enough}.
     */
    public int fewest(int enough, Supplier<Mono<?>> call) {
        await(call.get());
        int fewest = count(call.get());
        for (int tries = 1; tries < 10 && fewest > enough; tries++) {
            fewest = Math.min(fewest, count(call.get()));
        }
        return fewest;
    }

    /** Opens one direction of the proxy at a time, and counts the turns of the server. */
    private int count(Mono<?> call) {
        int trips = 0;
        long requested = proxy.requestBytes();
        proxy.holdRequests();
        CompletableFuture<?> result = call.toFuture();
        Mono<Void> ended = Mono.fromFuture(result, true).then();
        while (true) {
            await(Mono.firstWithSignal(proxy.whenRequestBytes(requested + 1), ended)
                    .then(Mono.delay(SETTLE)));
            if (result.isDone()) {
                proxy.heal();
                await(ended);
                return trips;
            }
            trips++;
            long replied = proxy.replyBytes();
            proxy.holdReplies();
            proxy.releaseRequests();
            await(Mono.firstWithSignal(proxy.whenReplyBytes(replied + 1), ended).then(Mono.delay(SETTLE)));
            proxy.holdRequests();
            requested = proxy.requestBytes();
            proxy.releaseReplies();
        }
    }
}
