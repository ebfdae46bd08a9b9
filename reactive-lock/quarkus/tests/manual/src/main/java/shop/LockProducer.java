package shop;

import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.vertx.mutiny.sqlclient.Pool;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.time.Duration;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.hibernate.reactive.mutiny.Mutiny;

@Singleton
class LockProducer {
    @Produces
    @Singleton
    MutinyLockClient locks(@ConfigProperty(name = "shop.redis") String redis) {
        return MutinyLockClient.create(RedisLockBackend.create(redis));
    }

    @Produces
    @Singleton
    MutinyFencingGuard guard(Pool pool) {
        return MutinyFencingGuard.create(pool);
    }

    @Produces
    @Singleton
    FencedSessions sessions(MutinyFencingGuard guard, Mutiny.SessionFactory factory) {
        return FencedSessions.create(guard, factory);
    }

    void start(@Observes Startup event, MutinyLockClient locks, MutinyFencingGuard guard) {
        locks.connect()
                .chain(guard::createSchema)
                .chain(() -> guard.enforce("item", "'item:' || sku"))
                .await()
                .atMost(Duration.ofSeconds(30));
    }

    void close(@Disposes MutinyLockClient locks) {
        locks.close().await().atMost(Duration.ofSeconds(10));
    }
}
