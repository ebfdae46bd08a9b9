package io.reactivelock.azureblob;

import static io.reactivelock.Waiting.PATIENCE;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KilledClientContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Waits for Azure's shortest lease, 15 seconds. */
@Tag("nightly")
class BlobKilledClientTest implements KilledClientContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final Pattern PLAIN_ENDPOINT = Pattern.compile("(?<=BlobEndpoint=http://)([^:;/]+):(\\d+)");

    private static TcpProxy proxy;
    private static LockBackend backend;
    private static LockBackend direct;

    @BeforeAll
    static void open() {
        Matcher endpoint = PLAIN_ENDPOINT.matcher(AZURITE.address());
        assumeTrue(endpoint.find(), "a proxy needs an endpoint without TLS, as an emulator has");
        proxy = TcpProxy.to(endpoint.group(1), Integer.parseInt(endpoint.group(2)));
        direct = BlobLockBackend.create(container(AZURITE.address()));
        backend = BlobLockBackend.create(container(endpoint.replaceFirst(proxy.host() + ":" + proxy.port())));
    }

    private static BlobContainerAsyncClient container(String connectionString) {
        BlobContainerAsyncClient container = new BlobServiceClientBuilder()
                .connectionString(connectionString)
                .buildAsyncClient()
                .getBlobContainerAsyncClient("killed-clients");
        container.createIfNotExists().block(PATIENCE);
        return container;
    }

    @AfterAll
    static void close() {
        if (proxy != null) {
            proxy.close();
        }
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
    public Duration leaseTime() {
        return Duration.ofSeconds(15);
    }

    @Override
    public Duration longLeaseTime() {
        return Duration.ofSeconds(60);
    }
}
