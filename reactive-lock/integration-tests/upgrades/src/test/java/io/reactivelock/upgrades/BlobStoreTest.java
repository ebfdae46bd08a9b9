package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.LeaseStateType;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;
import io.reactivelock.Holder;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.upgrades.application.BlobApplication;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A row is the name of a blob, its content, its lease id if it has a lease, and then its metadata. */
@DisplayName("An emulator of Azure Blob Storage across releases")
@Tag("nightly")
class BlobStoreTest extends StoreContract<BlobApplication> {
    @RegisterExtension
    static final OptionalServerExtension EMULATOR = new OptionalServerExtension(OptionalServer.AZURITE);

    /** A finite lease lasts a minute at most, which a busy machine can exceed. */
    private static final int INFINITE = -1;

    private BlobContainerAsyncClient container;

    BlobStoreTest() {
        super("azure-blob", BlobApplication.class, "reactive-lock-azure-blob", "fencing-guard-azure-blob");
    }

    @Override
    List<String> emptyStore() {
        List<String> address = List.of(EMULATOR.address(), UUID.randomUUID().toString());
        container = BlobApplication.connect(address);
        await(container.create());
        return address;
    }

    @Override
    List<List<String>> rows() {
        return await(container.listBlobs().collectList()).stream()
                .map(item -> row(container.getBlobAsyncClient(item.getName())))
                .toList();
    }

    private static List<String> row(BlobAsyncClient blob) {
        BlobProperties properties = await(blob.getProperties());
        String content = properties.getBlobSize() == 0
                ? ""
                : await(blob.downloadContent()).toString();
        String lease = properties.getLeaseState() == LeaseStateType.LEASED ? leaseId(blob, properties) : "";
        List<String> row = new ArrayList<>(List.of(blob.getBlobName(), content, lease));
        new TreeMap<>(properties.getMetadata()).forEach((name, value) -> row.add(name + "=" + value));
        return row;
    }

    /** The service never returns a lease id, but it refuses a request with a wrong one. */
    private static String leaseId(BlobAsyncClient blob, BlobProperties properties) {
        Holder holder = Holder.parse(properties.getMetadata().get("holder"));
        String id = new UUID(holder.high(), holder.low()).toString();
        await(blob.getPropertiesWithResponse(new BlobRequestConditions().setLeaseId(id)));
        return id;
    }

    @Override
    void insert(List<String> row) {
        BlobAsyncClient blob = container.getBlobAsyncClient(row.get(0));
        await(blob.upload(BinaryData.fromString(row.get(1)), true));
        await(blob.setMetadata(row.stream()
                .skip(3)
                .map(cell -> cell.split("=", 2))
                .collect(Collectors.toMap(cell -> cell[0], cell -> cell[1]))));
        if (!row.get(2).isEmpty()) {
            await(new BlobLeaseClientBuilder()
                    .blobAsyncClient(blob)
                    .leaseId(row.get(2))
                    .buildAsyncClient()
                    .acquireLease(INFINITE));
        }
    }
}
