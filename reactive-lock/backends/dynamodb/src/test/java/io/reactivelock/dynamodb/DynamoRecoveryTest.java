package io.reactivelock.dynamodb;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.dynamodb.DynamoFixture.TABLE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** Lost replies and dead connections, on the emulator. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class DynamoRecoveryTest implements LostReplyContract, RestartContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private final URI emulator = URI.create(DYNAMODB.address());
    private final TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort());
    private final URI proxied = URI.create("http://" + proxy.host() + ":" + proxy.port());
    private final DynamoDbAsyncClient directClient = DynamoFixture.client();
    private final List<DynamoDbAsyncClient> clients = new CopyOnWriteArrayList<>(List.of(directClient));
    private final LockBackend backend = newBackend();
    private final LockBackend direct = DynamoLockBackend.create(directClient, TABLE);

    @AfterEach
    void close() {
        Mono.when(backend.close(), direct.close()).block(PATIENCE);
        clients.forEach(DynamoDbAsyncClient::close);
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

    @Override
    public List<Refusal> refusals() {
        return List.of(Refusal.overHttp(proxy, 400, Map.of("x-amzn-ErrorType", "AccessDeniedException")));
    }

    @Override
    public LockBackend newBackend() {
        DynamoDbAsyncClient client = DynamoFixture.client(proxied, PATIENCE);
        clients.add(client);
        return DynamoLockBackend.create(client, TABLE);
    }

    /** The emulator would lose its data, so only its connections end. */
    @Override
    public void restartServer() {
        proxy.cut(Cut.RESET);
    }
}
