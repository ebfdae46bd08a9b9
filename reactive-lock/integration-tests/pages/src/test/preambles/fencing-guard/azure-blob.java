import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerAsyncClient;
import io.reactivelock.*;
import io.reactivelock.fencing.azureblob.BlobFencingGuard;
import reactor.core.publisher.Mono;

abstract class Preamble {
    BlobContainerAsyncClient container;
    LockClient locks;

    abstract Mono<String> report();
}
