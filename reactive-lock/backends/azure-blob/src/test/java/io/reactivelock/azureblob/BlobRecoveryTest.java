package io.reactivelock.azureblob;

import static io.reactivelock.Waiting.PATIENCE;

import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Lost replies and dead connections, on the emulator. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class BlobRecoveryTest implements LostReplyContract, RestartContract, OverloadContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private final String containerName = UUID.randomUUID().toString();
    private final BlobContainerAsyncClient container = container(AZURITE.address());
    private final URI emulator = URI.create(container.getAccountUrl());

    @AutoClose
    private final TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort());

    private final String proxied =
            AZURITE.address().replace(emulator.getAuthority(), proxy.host() + ":" + proxy.port());
    private final LockBackend backend = BlobLockBackend.create(container(proxied));

    private BlobContainerAsyncClient container(String address) {
        return new BlobServiceClientBuilder()
                .connectionString(address)
                .retryOptions(new RequestRetryOptions(RetryPolicyType.FIXED, 4, (Integer) null, 20L, 20L, null))
                .buildAsyncClient()
                .getBlobContainerAsyncClient(containerName);
    }

    @BeforeEach
    void createContainer() {
        container.createIfNotExists().block(PATIENCE);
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
        return backend;
    }

    @Override
    public LockBackend direct() {
        return BlobLockBackend.create(container);
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(Refusal.overHttp(proxy, 403, Map.of("x-ms-error-code", "AuthenticationFailed")));
    }

    @Override
    public Duration lastingLeaseTime() {
        return Duration.ofMinutes(1);
    }

    @Override
    public LockBackend newBackend() {
        return BlobLockBackend.create(container(proxied));
    }

    /** The emulator would lose its data, so only its connections end. */
    @Override
    public void restartServer() {
        proxy.cut(Cut.RESET);
    }
}
