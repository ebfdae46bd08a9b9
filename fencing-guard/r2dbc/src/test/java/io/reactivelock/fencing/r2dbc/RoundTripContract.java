package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Upper bounds for the round trips of each call, on a connection that has served this call before. */
public abstract class RoundTripContract<D extends GuardDatabase> extends GuardContract<D> {
    /** The time for the rest of a pipeline to arrive. A later part counts as a round trip, so the test tries again. */
    private static final Duration SETTLE = Duration.ofMillis(15);

    private final Limits limits;
    private final TcpProxy proxy = proxy();
    private final GuardSubject distant = behind(proxy, 1);

    /** The round trips of a pair. Those of a call with work include the work's one statement. */
    public record Limits(int advance, int update, int write, int writeOnce, int once) {}

    protected RoundTripContract(GuardPair<D> pair, Limits limits) {
        super(pair);
        this.limits = limits;
    }

    @Test
    void noCallExceedsItsRoundTrips() {
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        String update = "UPDATE balance SET amount = amount + 1 WHERE resource = $1";
        OnceSubject once = distant.once(resource);

        assertThat(fewest(2, () -> borrowing(distant, session -> insert(session).then(insert(session)))))
                .describedAs("the control")
                .isGreaterThanOrEqualTo(2);
        assertAtMost("advance", limits.advance(), () -> distant.advance(resource, first));
        assertAtMost("update", limits.update(), () -> distant.update(resource, first, update, resource));
        assertAtMost("write", limits.write(), () -> distant.write(resource, first, this::insert));
        assertAtMost(
                "writeOnce",
                limits.writeOnce(),
                () -> distant.writeOnce(resource, first, Database.resource(), this::insert));
        assertAtMost("Once.run", limits.once(), () -> once.run(Database.resource(), this::insert));
    }

    private void assertAtMost(String what, int limit, Supplier<Mono<?>> call) {
        int trips = fewest(limit, call);
        System.out.println("round trips of " + what + ": " + trips);
        assertThat(trips).describedAs(what).isBetween(1, limit);
    }

    private int fewest(int enough, Supplier<Mono<?>> call) {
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
