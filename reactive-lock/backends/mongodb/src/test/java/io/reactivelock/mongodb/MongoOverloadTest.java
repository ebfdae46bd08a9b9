package io.reactivelock.mongodb;

import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A pause under load, on a client of the application with a small pool. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class MongoOverloadTest implements OverloadContract {
    @RegisterExtension
    static final MongoExtension MONGODB = new MongoExtension();

    private final MongoReplicaSet server = MongoReplicaSet.start(1);
    private final TcpProxy proxy =
            TcpProxy.to(server.address(0).getHostString(), server.address(0).getPort());
    private final MongoClient client = MongoClients.create(
            "mongodb://" + proxy.host() + ":" + proxy.port() + "/?directConnection=true&maxPoolSize=8");

    @BeforeEach
    void awaitPrimary() {
        server.awaitPrimary();
    }

    @AfterEach
    void close() {
        client.close();
        proxy.close();
        server.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public boolean logsInForEachTimeout() {
        return true;
    }

    @Override
    public LockBackend backend() {
        return MongoLockBackend.create(client.getDatabase("shop").getCollection("locks"));
    }
}
