package shop;

import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import jakarta.inject.Inject;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.core.Response;
import java.time.Duration;

@Path("/items/{sku}/purchase")
public class PurchaseResource {
    @Inject
    MutinyLockClient locks;

    @Inject
    MutinyFencingGuard guard;

    @Inject
    FencedSessions sessions;

    @POST
    public Uni<Response> purchase(@PathParam("sku") String sku) {
        LockRequest request =
                LockRequest.of("item:" + sku).waitTime(Duration.ofSeconds(2)).maxHold(Duration.ofSeconds(30));
        return guard.withLock(locks, request, lease -> sessions.write(lease, session -> sell(sku)))
                .map(sold -> Response.status(sold ? 200 : 404).build())
                .onFailure(LockTimeoutException.class)
                .recoverWithItem(Response.status(503).header("Retry-After", 1)::build)
                .onFailure(StaleTokenException.class)
                .recoverWithItem(Response.status(409)::build);
    }

    private Uni<Boolean> sell(String sku) {
        return Item.<Item>findById(sku).map(item -> item != null && item.sell());
    }
}
