package io.reactivelock.upgrades.application;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobContainerClientBuilder;
import io.reactivelock.FencingToken;
import io.reactivelock.azureblob.BlobLockBackend;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.azureblob.BlobFencingGuard;
import io.reactivelock.spi.LockBackend;
import java.util.List;
import reactor.core.publisher.Mono;

/** The address is a connection string and the name of a container. */
public final class BlobApplication implements GuardedApplication {
    private final LockBackend backend;
    private final BlobFencingGuard guard;

    public BlobApplication(List<String> address) {
        BlobContainerAsyncClient container = connect(address);
        backend = BlobLockBackend.create(container);
        guard = BlobFencingGuard.create(container);
    }

    public static BlobContainerAsyncClient connect(List<String> address) {
        return new BlobContainerClientBuilder()
                .connectionString(address.get(0))
                .containerName(address.get(1))
                .buildAsyncClient();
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
        return guard.upload(Scenario.RESOURCE, token, BinaryData.fromString("7"));
    }
}
