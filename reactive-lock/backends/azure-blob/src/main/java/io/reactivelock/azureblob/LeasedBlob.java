package io.reactivelock.azureblob;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.RequestConditions;
import com.azure.core.http.rest.Response;
import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.LeaseStateType;
import com.azure.storage.blob.options.BlobParallelUploadOptions;
import com.azure.storage.blob.specialized.BlobLeaseAsyncClient;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import reactor.core.publisher.Mono;

/**
 * One holder's view of a lock: an empty blob, leased with the holder as the lease id. The blob's metadata keep the last
 * token and its holder. Writing them requires the lease, so they are never older than the last grant (D2).
 */
final class LeasedBlob {
    static final String TOKEN = "token";
    static final String HOLDER = "holder";

    private final String name;
    private final String holder;
    private final BlobAsyncClient blob;
    private final BlobLeaseAsyncClient lease;

    LeasedBlob(BlobContainerAsyncClient container, String name, Holder holder) {
        this.name = name;
        this.holder = holder.toString();
        blob = container.getBlobAsyncClient(BlobNames.of(name));
        lease = new BlobLeaseClientBuilder()
                .blobAsyncClient(blob)
                .leaseId(leaseId(holder))
                .buildAsyncClient();
    }

    private static String leaseId(Holder holder) {
        return new UUID(holder.high(), holder.low()).toString();
    }

    /** Takes the lease. A retry by the same holder gets the same lease and the same token. */
    Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return Mono.defer(() -> lease.acquireLease(seconds(command)))
                .onErrorResume(
                        BlobErrors::isMissing,
                        e -> create().then(Mono.defer(() -> lease.acquireLease(seconds(command)))))
                .flatMap(id -> grant(command)
                        // after a lost reply, the SDK's retry conflicts with its own first try
                        .onErrorResume(BlobErrors::isChanged, e -> grant(command))
                        .onErrorResume(BlobErrors::isPermanent, this::giveBack))
                .onErrorResume(BlobErrors::isHeldByAnother, e -> Mono.just(new Busy(null)));
    }

    /** Releases a lease that got no token, because the client releases nothing after a permanent error. */
    private Mono<AttemptResult> giveBack(Throwable failure) {
        return lease.releaseLease()
                .onErrorMap(kept -> {
                    failure.addSuppressed(kept);
                    return BlobErrors.of(name, failure).asUnknown();
                })
                .then(Mono.error(failure));
    }

    private static int seconds(AcquireCommand command) {
        return BlobLockBackend.seconds(command.leaseTime());
    }

    /** Creates the blob, unless another client has just created it. */
    private Mono<Void> create() {
        return blob.uploadWithResponse(new BlobParallelUploadOptions(BinaryData.fromBytes(new byte[0]))
                        .setRequestConditions(new BlobRequestConditions().setIfNoneMatch("*")))
                .then()
                .onErrorResume(e -> BlobErrors.isChanged(e) || BlobErrors.isHeldByAnother(e), e -> Mono.empty());
    }

    private Mono<AttemptResult> grant(AcquireCommand command) {
        return blob.getProperties().flatMap(found -> {
            long last = Long.parseLong(found.getMetadata().getOrDefault(TOKEN, "0"));
            if (isLastHolder(found)) {
                return Mono.just(granted(command, last));
            }
            long above = Math.max(last, command.tokenAbove());
            if (above == Long.MAX_VALUE) {
                return lease.releaseLease().then(Mono.error(StoreErrors.noTokens(name)));
            }
            return writeToken(above + 1, found.getETag()).thenReturn(granted(command, above + 1));
        });
    }

    /**
     * Stores the token and this holder, if the holder has the lease and the blob is unchanged. Returns the new ETag.
     */
    Mono<String> writeToken(long token, String eTag) {
        return blob.setMetadataWithResponse(
                        Map.of(TOKEN, String.valueOf(token), HOLDER, holder),
                        new BlobRequestConditions()
                                .setLeaseId(lease.getLeaseId())
                                .setIfMatch(eTag))
                .map(LeasedBlob::eTag);
    }

    /** Gives the running lease to another holder. Azure also confirms the call if that holder has the lease already. */
    Mono<Void> passTo(Holder next, String eTag) {
        return lease.changeLeaseWithResponse(leaseId(next), unchanged(eTag)).then();
    }

    Mono<Void> releaseUnchanged(String eTag) {
        return lease.releaseLeaseWithResponse(unchanged(eTag)).then();
    }

    private static RequestConditions unchanged(String eTag) {
        return new RequestConditions().setIfMatch(eTag);
    }

    private static String eTag(Response<?> reply) {
        return Objects.requireNonNull(reply.getHeaders().getValue(HttpHeaderName.ETAG), "ETag");
    }

    private static AttemptResult granted(AcquireCommand command, long token) {
        return new Granted(token, 1, false, BlobLockBackend.LEASE_TIMES.roundUp(command.leaseTime()));
    }

    private boolean isLastHolder(BlobProperties found) {
        return holder.equals(found.getMetadata().get(HOLDER));
    }

    /**
     * Renews the lease. Azure renews for the original duration, so a different duration requires acquiring the lease
     * again. The renewal comes first and proves that this holder still has the lease. The ETag keeps the second
     * request from taking a lock that an operator has revoked and freed in between (O3).
     */
    Mono<Boolean> renew(int seconds, boolean sameTime) {
        return lease.renewLeaseWithResponse((RequestConditions) null)
                .flatMap(renewed ->
                        sameTime ? Mono.empty() : lease.acquireLeaseWithResponse(seconds, unchanged(eTag(renewed))))
                .thenReturn(true)
                .onErrorReturn(BlobErrors::isChanged, false)
                .onErrorResume(e -> BlobErrors.isNotHeld(e) || BlobErrors.isMissing(e), e -> Mono.just(false));
    }

    /**
     * Releases the lease. Azure rejects a repeated release; the metadata then show whether this holder was the last to
     * have the lock (C3).
     */
    Mono<Boolean> release() {
        return lease.releaseLease()
                .thenReturn(true)
                .onErrorResume(
                        BlobErrors::isNotHeld,
                        e -> blob.getProperties()
                                .map(found -> isLastHolder(found) && found.getLeaseState() != LeaseStateType.LEASED))
                .onErrorResume(BlobErrors::isMissing, e -> Mono.just(false));
    }
}
