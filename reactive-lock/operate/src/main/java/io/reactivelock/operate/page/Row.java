package io.reactivelock.operate.page;

import io.reactivelock.Holder;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.shared.internal.Shares;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A lock as the browser gets it: a bounded number of its holds and waiters, and their clients in words. */
record Row(
        LockSnapshot seen,
        List<ListedHold> holds,
        List<ListedWaiter> waiters,
        Map<Long, Optional<ClientInfo>> clients) {
    private static final int DETAILED_HOLDS = 50;

    /** Returns the row of a table, with the oldest hold and the first waiter. */
    static Mono<Row> brief(LockSnapshot seen, ClientInfoCache clients) {
        return describe(seen, 1, 1, clients);
    }

    static Mono<Row> detailed(LockSnapshot seen, ClientInfoCache clients) {
        return describe(seen, DETAILED_HOLDS, ListedLock.SHOWN_WAITERS, clients);
    }

    private static Mono<Row> describe(LockSnapshot seen, int maxHolds, int maxWaiters, ClientInfoCache clients) {
        List<ListedHold> holds = seen.oldestHolds(maxHolds);
        List<ListedWaiter> waiters =
                seen.lock().firstWaiters().stream().limit(maxWaiters).toList();
        Stream<Holder> holders = Stream.concat(
                holds.stream().filter(hold -> !hold.isRevoked()).map(ListedHold::holder),
                waiters.stream().map(ListedWaiter::holder));
        return Flux.fromIterable(holders.toList())
                .concatMap(holder -> clients.describe(holder).map(info -> Map.entry(holder.client(), info)))
                .collectMap(Map.Entry::getKey, Map.Entry::getValue)
                .map(found -> new Row(seen, holds, waiters, found));
    }

    /** All times are milliseconds at the moment of the reading, which was {@code age} ago. */
    PageJson json(PageViewer viewer) {
        ListedLock lock = seen.lock();
        return new PageJson()
                .put("kind", seen.source().kind())
                .put("name", viewer.shown(lock.name()))
                .put("masked", viewer.hides(lock.name()))
                .put("age", seen.source().now() - seen.at())
                .put("limit", lock.limit())
                .put("taken", Shares.describe(lock))
                .put("holders", lock.holds().size())
                .put("holds", holds.stream().map(hold -> json(hold, viewer)).toList())
                .put("waiting", lock.waiting())
                .put(
                        "waiters",
                        waiters.stream().map(waiter -> json(waiter, viewer)).toList());
    }

    private PageJson json(ListedHold hold, PageViewer viewer) {
        return json(hold.holder(), viewer)
                .put("token", Long.toString(hold.token()))
                .put("permits", hold.permits())
                .put("share", Shares.describe(hold.permits(), seen.lock().limit()))
                .put("revoked", hold.isRevoked())
                .put("remaining", hold.remaining().toMillis())
                .put("heldFor", millis(hold.heldFor()));
    }

    private PageJson json(ListedWaiter waiter, PageViewer viewer) {
        return json(waiter.holder(), viewer).put("waitedFor", millis(waiter.waitedFor()));
    }

    private PageJson json(Holder holder, PageViewer viewer) {
        PageJson json = new PageJson().put("holder", holder.toString());
        clients.getOrDefault(holder.client(), Optional.empty())
                .filter(info -> !viewer.hidesAll())
                .ifPresent(info -> json.put("application", info.application())
                        .put("host", info.host())
                        .put("pid", Long.toString(info.pid())));
        return json;
    }

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }
}
