package io.reactivelock.dynamodb;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** A pause under load, with the default timeouts and a small pool. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class DynamoOverloadTest implements OverloadContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private final URI emulator = URI.create(DYNAMODB.address());
    private final TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort());
    private final DynamoDbAsyncClient creator = DynamoFixture.client();
    private final DynamoDbAsyncClient client =
            DynamoFixture.client(URI.create("http://" + proxy.host() + ":" + proxy.port()), null, 8);

    @AfterEach
    void close() {
        client.close();
        creator.close();
        proxy.close();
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
        return DynamoLockBackend.create(client, DynamoFixture.TABLE);
    }
}
