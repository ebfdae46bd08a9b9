package shop;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.QueryParam;
import java.time.Duration;

/** Moves one unit between two items of the enforced table, under the locks of both. */
@Path("/transfers/{from}/{to}")
public class TransferResource {
    @Inject
    MutinyLockClient locks;

    @Inject
    MutinyFencingGuard guard;

    @Inject
    FencedSessions sessions;

    @GET
    public Uni<String> transfer(
            @PathParam("from") String from, @PathParam("to") String to, @QueryParam("stale") boolean isStale) {
        return guard.withLock(locks, lock(from), outer -> guard.withLock(locks, lock(to), inner -> (isStale
                                ? overtake(outer)
                                : Uni.createFrom().voidItem())
                        .chain(() -> sessions.write(inner, session -> move(from, to)))))
                .replaceWith("moved")
                .onFailure()
                .recoverWithItem(Throwable::toString);
    }

    private Uni<Void> overtake(MutinyLease lease) {
        return guard.advance(
                lease.name(),
                new FencingToken(lease.token().value() + 1, lease.token().holder()));
    }

    private static Uni<Item> move(String from, String to) {
        return Item.<Item>findById(from)
                .invoke(item -> item.units--)
                .chain(() -> Item.<Item>findById(to))
                .invoke(item -> item.units++);
    }

    private static LockRequest lock(String sku) {
        return LockRequest.of("item:" + sku).waitTime(Duration.ofMinutes(2));
    }
}
