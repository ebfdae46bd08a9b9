package shop;

import io.quarkus.arc.profile.IfBuildProfile;
import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.quarkus.runtime.StartupEvent;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.vertx.VertxContextSupport;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.time.Duration;
import org.eclipse.microprofile.config.Config;

/** The application of the conformance suite's {@code FrameworkContract}. */
@Path("/warehouse")
public class Warehouse {
    @GET
    public Uni<Integer> read() {
        return Stock.<Stock>findById("apple").map(stock -> stock.sold);
    }

    @POST
    @Path("sell")
    @Locked("stock")
    @WithTransaction
    public Uni<Void> sell() {
        return Stock.<Stock>findById("apple").invoke(stock -> stock.sold++).replaceWithVoid();
    }

    @POST
    @Path("job")
    @Scheduled(cron = "${shop.cron:off}")
    @Locked(value = "job:sell", oncePerPeriod = true)
    @WithTransaction
    public Uni<Void> job() {
        return Stock.<Stock>findById("apple").invoke(stock -> stock.sold++).replaceWithVoid();
    }

    void start(@Observes StartupEvent event, Config config) throws Throwable {
        if (config.getOptionalValue("shop.sell-at-startup", Boolean.class).orElse(false)) {
            VertxContextSupport.subscribeAndAwait(this::sell);
        }
    }

    /** Redis itself accepts every lease time. The tests inside Quarkus keep the default backend. */
    @Produces
    @Singleton
    @IfBuildProfile("prod")
    static LockBackend store(Config config) {
        String url = config.getValue("reactive-lock.redis.url", String.class);
        return new DelegatingLockBackend(RedisLockBackend.create(url)) {
            @Override
            public LeaseTimes leaseTimes() {
                return new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofMillis(1));
            }
        };
    }
}
