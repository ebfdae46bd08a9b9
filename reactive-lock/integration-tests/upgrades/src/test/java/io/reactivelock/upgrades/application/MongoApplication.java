package io.reactivelock.upgrades.application;

import com.mongodb.client.model.Updates;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.mongodb.MongoFencingGuard;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;
import reactor.core.publisher.Mono;

/** The address is a connection string. The locks are in the default database and collection. */
public final class MongoApplication implements GuardedApplication {
    private final MongoClient client;
    private final LockBackend backend;
    private final MongoFencingGuard guard;

    public MongoApplication(List<String> address) {
        client = MongoClients.create(address.get(0));
        backend = MongoLockBackend.create(address.get(0));
        guard = MongoFencingGuard.create(client.getDatabase("shop").getCollection("stock"));
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public FencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(FencingToken token) {
        return guard.update(Scenario.RESOURCE, token, Updates.set("amount", 7));
    }

    @Override
    public void close() {
        GuardedApplication.super.close();
        client.close();
    }
}
