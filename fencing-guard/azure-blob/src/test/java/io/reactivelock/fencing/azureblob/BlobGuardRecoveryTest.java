package io.reactivelock.fencing.azureblob;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardLostReplyContract;
import io.reactivelock.fencing.RecordGuardRestartContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/** Lost replies and dead connections, on the emulator. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class BlobGuardRecoveryTest implements RecordGuardLostReplyContract, RecordGuardRestartContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private final String containerName = UUID.randomUUID().toString();
    private final BlobContainerAsyncClient container = container(AZURITE.address());
    private final URI emulator = URI.create(container.getAccountUrl());

    @AutoClose
    private final TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort());

    private final String proxied =
            AZURITE.address().replace(emulator.getAuthority(), proxy.host() + ":" + proxy.port());
    private final BlobFencingGuard guard = BlobFencingGuard.create(container(proxied));
    private final BlobFencingGuard direct = BlobFencingGuard.create(container);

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
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public RecordFencingGuard direct() {
        return direct;
    }

    @Override
    public Mono<Void> increment(String resource, FencingToken token) {
        return guard.upload(resource, token, BinaryData.fromString("1"));
    }

    @Override
    public Mono<Long> count(String resource) {
        return container.getBlobAsyncClient(resource).getProperties().map(BlobProperties::getBlobSize);
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(
                Refusal.overHttp(proxy, 403, Map.of("x-ms-error-code", "AuthenticationFailed")),
                Refusal.overHttp(proxy, 412, Map.of("x-ms-error-code", "LeaseIdMissing")));
    }

    /** The emulator would lose its data, so only its connections end. */
    @Override
    public void restartServer() {
        proxy.cut(Cut.RESET);
    }
}
