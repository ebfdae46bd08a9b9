package io.reactivelock.fencing.mongodb;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;

import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardLostReplyContract;
import io.reactivelock.fencing.RecordGuardRestartContract;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.Refusal;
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
class MongoGuardRecoveryTest implements RecordGuardLostReplyContract, RecordGuardRestartContract {
    @RegisterExtension
    static final MongoExtension MONGODB = new MongoExtension();

    @AutoClose
    private static MongoReplicaSet server;

    private final TcpProxy proxy =
            TcpProxy.to(server.address(0).getHostString(), server.address(0).getPort());
    private final String proxied = "mongodb://" + proxy.host() + ":" + proxy.port() + "/?directConnection=true";
    private final MongoClient client = MongoClients.create(proxied);
    private final MongoClient admin = MongoClients.create(server.connectionString());
    private final MongoFencingGuard guard = MongoFencingGuard.create(stock(client));
    private final MongoFencingGuard direct = MongoFencingGuard.create(stock(admin));

    @BeforeAll
    static void start() {
        server = MongoReplicaSet.start(1);
        server.awaitPrimary();
    }

    @AfterEach
    void close() {
        client.close();
        admin.close();
        proxy.close();
    }

    private static MongoCollection<Document> stock(MongoClient client) {
        return client.getDatabase("shop").getCollection("stock");
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public RecordFencingGuard direct() {
        return direct;
    }

    @Override
    public Mono<Void> increment(String resource, FencingToken token) {
        return guard.update(resource, token, Updates.inc("units", 1L));
    }

    @Override
    public Mono<Long> count(String resource) {
        return Mono.from(stock(admin).find(Filters.eq(resource))).mapNotNull(item -> item.getLong("units"));
    }

    /** Returns the errors Unauthorized and IncompleteTransactionHistory. */
    @Override
    public List<Refusal> refusals() {
        return List.of(failPoint(13), failPoint(217));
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
    public void restartServer() {
        server.restart(0);
        server.awaitPrimary();
    }
}
