package io.reactivelock.fencing.azureblob;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.options.BlobParallelUploadOptions;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.ReplyDelay;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

@Tag("full")
@Tag("delayed")
class BlobFencingGuardTest implements RecordGuardContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final int CHANGED = 412;

    private static BlobContainerAsyncClient container;
    private static BlobFencingGuard guard;

    @BeforeAll
    static void connect() {
        container = new BlobServiceClientBuilder()
                .connectionString(AZURITE.address())
                .buildAsyncClient()
                .getBlobContainerAsyncClient("fencing-guard");
        container.createIfNotExists().block(PATIENCE);
        guard = BlobFencingGuard.create(container);
    }

    /** The emulator is slow. {@code -Dstale.writes=20000} raises the number. */
    @Override
    public int tries() {
        return Integer.getInteger("stale.writes", ReplyDelay.rounds(200, 8));
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(String resource, FencingToken token, String value) {
        return guard.upload(resource, token, BinaryData.fromString(value));
    }

    /** With more concurrent writers, an advance would never find the blob unchanged. */
    @Override
    public int concurrency() {
        return 2;
    }

    /** Keeps the blob's metadata, and with it the fence, as a careful client does. Only the check is missing. */
    @Override
    public Mono<Void> overwrite(String resource, String value) {
        BlobAsyncClient blob = container.getBlobAsyncClient(resource);
        return blob.getProperties()
                .flatMap(found -> blob.uploadWithResponse(new BlobParallelUploadOptions(BinaryData.fromString(value))
                        .setMetadata(found.getMetadata())
                        .setRequestConditions(new BlobRequestConditions().setIfMatch(found.getETag()))))
                .retryWhen(Retry.indefinitely()
                        .filter(error ->
                                error instanceof BlobStorageException changed && changed.getStatusCode() == CHANGED))
                .then()
                .onErrorResume(
                        error -> error instanceof BlobStorageException missing && missing.getStatusCode() == 404,
                        error -> blob.upload(BinaryData.fromString(value)).then());
    }

    /** An empty blob has a fence, and no value yet. */
    @Override
    public Mono<String> read(String resource) {
        return container
                .getBlobAsyncClient(resource)
                .downloadContent()
                .map(BinaryData::toString)
                .filter(value -> !value.isEmpty())
                .onErrorResume(BlobStorageException.class, missing -> Mono.empty());
    }
}
