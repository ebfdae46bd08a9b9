import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.azureblob.BlobFencingGuard;

class Main {
    public static void main(String[] arguments) throws Exception {
        BlobContainerAsyncClient container = new BlobServiceClientBuilder()
                .connectionString(System.getenv("AZURE"))
                .buildAsyncClient()
                .getBlobContainerAsyncClient("stock");
        container.createIfNotExists().block();
        BlobFencingGuard guard = BlobFencingGuard.create(container);
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("stock:42", token).then(guard.upload("stock:42", token, BinaryData.fromString("41"))).block();
        System.out.println("held stock:42");
        System.exit(0);
    }
}
