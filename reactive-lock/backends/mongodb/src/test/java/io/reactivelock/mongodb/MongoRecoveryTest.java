package io.reactivelock.mongodb;

import static io.reactivelock.Waiting.PATIENCE;

import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** Lost replies and restarts, with the driver's retryable writes. */
@Tag("nightly")
class MongoRecoveryTest implements LostReplyContract, RestartContract {
    @RegisterExtension
    static final MongoExtension MONGODB = new MongoExtension();

    @AutoClose
    private static MongoReplicaSet server;

    private final TcpProxy proxy =
            TcpProxy.to(server.address(0).getHostString(), server.address(0).getPort());
    private final String proxied = "mongodb://" + proxy.host() + ":" + proxy.port() + "/?directConnection=true";
    private final MongoClient admin = MongoClients.create(server.connectionString());
    private final LockBackend backend = MongoLockBackend.create(proxied);
    private final LockBackend direct = MongoLockBackend.create(server.connectionString());

    @BeforeAll
    static void start() {
        server = MongoReplicaSet.start(1);
        server.awaitPrimary();
    }

    @AfterEach
    void close() {
        Mono.when(backend.close(), direct.close()).block(PATIENCE);
        admin.close();
        proxy.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend direct() {
        return direct;
    }

    /** NotWritablePrimary and Unauthorized. */
    @Override
    public List<Refusal> refusals() {
        return List.of(failPoint(10107), failPoint(13));
    }

    private Refusal failPoint(int code) {
        String data = "data: {failCommands: ['insert', 'update'], errorCode: " + code + "}";
        return new Refusal(
                "error " + code, () -> setFailPoint("mode: {times: 1}, " + data), () -> setFailPoint("mode: 'off'"));
    }

    private void setFailPoint(String settings) {
        Document command = Document.parse("{configureFailPoint: 'failCommand', " + settings + "}");
        Mono.from(admin.getDatabase("admin").runCommand(command)).block(PATIENCE);
    }

    @Override
    public LockBackend newBackend() {
        return MongoLockBackend.create(server.connectionString());
    }

    @Override
    public void restartServer() {
        server.restart(0);
        server.awaitPrimary();
    }
}
