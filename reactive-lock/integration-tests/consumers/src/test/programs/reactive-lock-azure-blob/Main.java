import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.azureblob.BlobLockBackend;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        BlobContainerAsyncClient container = new BlobServiceClientBuilder()
                .connectionString(System.getenv("AZURE"))
                .buildAsyncClient()
                .getBlobContainerAsyncClient("locks");
        container.createIfNotExists().block();
        LockClient locks = LockClient.create(BlobLockBackend.create(container));
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
