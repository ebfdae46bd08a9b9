package shop;

import io.quarkus.hibernate.reactive.panache.Panache;
import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Sales that must not be stored. Each replies with its failure. */
@Singleton
@Path("/mistakes/{sku}")
public class MistakesResource {
    @Inject
    MutinyLockClient locks;

    @Inject
    MutinyFencingGuard guard;

    @Inject
    FencedSessions sessions;

    @GET
    @Path("stale")
    public Uni<String> stale(@PathParam("sku") String sku) {
        return locked(sku, lease -> guard.advance(
                        lease.name(), new FencingToken(lease.token().value() + 1, lease.token().holder()))
                .chain(() -> sessions.write(lease, session -> sell(sku))));
    }

    @GET
    @Path("unguarded")
    public Uni<String> unguarded(@PathParam("sku") String sku) {
        return locked(sku, lease -> sell(sku));
    }

    @GET
    @Path("lock-inside")
    @WithTransaction
    public Uni<String> lockInside(@PathParam("sku") String sku) {
        return locked(sku, lease -> sell(sku));
    }

    /** Sells on the work's context, after the write has ended. */
    @GET
    @Path("detached")
    public Uni<String> detached(@PathParam("sku") String sku) {
        AtomicReference<Context> ofWork = new AtomicReference<>();
        return locked(sku, lease -> sessions.write(
                        lease, session -> Item.count().invoke(() -> ofWork.set(Vertx.currentContext())))
                .chain(() -> Uni.createFrom()
                        .deferred(() -> sell(sku))
                        .runSubscriptionOn(task -> ofWork.get().runOnContext(nothing -> task.run()))));
    }

    /** Never ends its work, which has a row lock if the sale was quick enough. */
    @GET
    @Path("paused")
    public Uni<String> paused(@PathParam("sku") String sku) {
        LockRequest request =
                LockRequest.of("item:" + sku).waitTime(Duration.ofMinutes(2)).maxHold(Duration.ofSeconds(2));
        return reply(guard.withLock(locks, request, lease -> sessions.write(lease, session -> sell(sku)
                .call(Panache::flush)
                .chain(() -> Uni.createFrom().nothing()))));
    }

    @WithTransaction
    Uni<Boolean> sell(String sku) {
        return Item.<Item>findById(sku).map(Item::sell);
    }

    private Uni<String> locked(String sku, Function<MutinyLease, Uni<?>> work) {
        return reply(guard.withLock(locks, LockRequest.of("item:" + sku).waitTime(Duration.ofMinutes(2)), work));
    }

    private static Uni<String> reply(Uni<?> sale) {
        return sale.replaceWith("sold").onFailure().recoverWithItem(Throwable::toString);
    }
}
