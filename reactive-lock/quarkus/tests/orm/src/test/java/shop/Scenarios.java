package shop;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quarkus.scheduler.Scheduled;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/** The locked methods that {@link ShopTest} needs beside the shop's own. */
@Path("/scenarios")
public class Scenarios {
    @Inject
    Shop shop;

    @Inject
    JdbcFencingGuard guard;

    @Produces
    @Singleton
    static SimpleMeterRegistry meters() {
        return new SimpleMeterRegistry();
    }

    @Transactional
    CompletionStage<Void> unlockedUntil(CompletionStage<Void> end, Runnable work) {
        work.run();
        return end;
    }

    @Transactional
    void unlocked(Runnable work) {
        work.run();
    }

    @Locked("item:{sku}")
    @Transactional
    void inTransaction(String sku, Runnable work) {
        work.run();
    }

    @Locked("item:{sku}")
    @Transactional(TxType.REQUIRES_NEW)
    void inNewTransaction(String sku, Runnable work) {
        work.run();
    }

    @Locked("item:{sku}")
    void withoutTransaction(String sku, Runnable work) {
        work.run();
    }

    @Locked(value = "item:{sku}", fenced = false)
    @Transactional
    void unfenced(String sku, Runnable work) {
        work.run();
    }

    @Locked(
            value = {"item:{sku}", "shelf:{sku}"},
            onBusy = Locked.OnBusy.SKIP)
    String tryShelve(String sku) {
        return sku;
    }

    @POST
    @Path("/impatient/{sku}")
    @Locked(value = "item:{sku}", waitTime = "100ms")
    @Transactional
    public int sellImpatiently(String sku) {
        return shop.sell(sku);
    }

    @POST
    @Path("/stale/{sku}")
    @Locked("item:{sku}")
    @Transactional
    public int sellWhileStale(String sku) {
        overtake(sku);
        return shop.sell(sku);
    }

    /** Its update waits for the final flush, by which time the next holder has terminated its session. */
    @POST
    @Path("/terminated/{sku}")
    @Locked("item:{sku}")
    @Transactional
    public int sellUntilTerminated(String sku) {
        int sold = shop.sell(sku);
        overtake(sku);
        return sold;
    }

    /** Advances the fence as the next holder would, while this thread believes that it still has the lock. */
    void overtake(String sku) {
        Lease lease = HeldLock.current("item:" + sku).orElseThrow();
        guard.advance(lease.name(), new FencingToken(lease.token().value() + 1, new Holder(1, 1))).block();
    }

    /** The first trigger comes at startup. */
    @Scheduled(every = "${shop.restock:P365D}")
    @Locked(value = "job:restock", oncePerPeriod = true)
    @Transactional
    void restock() {
        Item item = new Item();
        item.sku = "restocked-" + UUID.randomUUID();
        item.persist();
    }
}
