package io.reactivelock.azureblob;

import com.azure.core.http.rest.PagedResponse;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.LeaseStatusType;
import com.azure.storage.blob.models.ListBlobsOptions;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * The operator's view of the blobs. Azure reveals neither the id nor the end of a lease, so the metadata name the
 * holder.
 *
 * <p>A revocation changes the lease id to the stand-in, and then the metadata. The first write stops the holder; it
 * revives no expired lease. After a crash between the two, the blob shows the old holder, and a repeat finds the same
 * stand-in. A release writes the metadata too, because a free blob with the old holder would confirm that holder's own
 * release (C2). Each write depends on the ETag that was read with the token, so no write reaches a later grant (O3).
 */
final class BlobDirectory implements LockDirectory {
    private static final Logger LOG = Loggers.getLogger(BlobLockBackend.class);

    /** Only other operators and the SDK's own retries change the ETag of a grant; renewals do not. */
    private static final Retry CONFLICTS =
            Retry.max(4).filter(BlobErrors::isChanged).onRetryExhaustedThrow((retry, last) -> last.failure());

    private final BlobContainerAsyncClient container;
    private final int blobsPerStep;

    BlobDirectory(BlobContainerAsyncClient container, int blobsPerStep) {
        this.container = container;
        this.blobsPerStep = blobsPerStep;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return call(name, read(name).flatMap(found -> hold(name, found)).map(hold -> lock(name, hold)));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this::list);
    }

    private Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        ListBlobsOptions options = new ListBlobsOptions()
                .setPrefix(prefix.isEmpty() ? null : BlobNames.startOf(prefix))
                .setMaxResultsPerPage(blobsPerStep)
                .setDetails(new BlobListDetails().setRetrieveMetadata(true));
        Mono<PagedResponse<BlobItem>> step = Mono.defer(
                () -> container.listBlobs(options, cursor).byPage().take(1).single());
        return call(prefix, step.map(blobs -> page(prefix, blobs)));
    }

    private static ListedPage page(String prefix, PagedResponse<BlobItem> blobs) {
        List<ListedLock> locks = blobs.getValue().stream()
                .flatMap(blob -> listed(blob).stream())
                .filter(lock -> lock.name().startsWith(prefix))
                .toList();
        String next = blobs.getContinuationToken();
        return new ListedPage(locks, next == null || next.isEmpty() ? null : next);
    }

    private static Optional<ListedLock> listed(BlobItem blob) {
        try {
            return hold(blob.getProperties().getLeaseStatus(), blob.getMetadata())
                    .map(hold -> lock(BlobNames.lockName(blob.getName()), hold));
        } catch (IllegalArgumentException foreign) {
            // One foreign blob must not hide all other locks.
            LOG.debug("the list of locks omits a foreign blob", foreign);
            return Optional.empty();
        }
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return change(name, hold, (stored, eTag) -> {
            Mono<Void> takeOver = stored.isRevoked()
                    ? Mono.empty()
                    : new LeasedBlob(container, name, stored.holder()).passTo(hold.standIn(), eTag);
            return takeOver.then(standIn(name, hold).writeToken(hold.token(), eTag));
        });
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return change(name, hold, (stored, eTag) -> {
                    LeasedBlob standIn = standIn(name, hold);
                    return standIn.writeToken(hold.token(), eTag).flatMap(standIn::releaseUnchanged);
                })
                .then();
    }

    private LeasedBlob standIn(String name, ListedHold hold) {
        return new LeasedBlob(container, name, hold.standIn());
    }

    /**
     * Runs the writes if the blob has this grant, revoked or not.
     *
     * @param writes receives the stored hold and the blob's ETag
     * @return false if the grant has ended, or if its lease id does not allow the writes
     */
    private Mono<Boolean> change(String name, ListedHold hold, BiFunction<ListedHold, String, Mono<?>> writes) {
        Mono<Boolean> once = read(name)
                .flatMap(found -> hold(name, found)
                        .filter(stored -> stored.token() == hold.token()
                                && stored.standIn().equals(hold.standIn()))
                        .flatMap(stored -> writes.apply(stored, found.getETag()).thenReturn(true)));
        return call(
                name,
                once.retryWhen(CONFLICTS).onErrorComplete(BlobErrors::isNotHeld).defaultIfEmpty(false));
    }

    /** A missing container stays an error: its locks are not free, the address is wrong. */
    private Mono<BlobProperties> read(String name) {
        return Mono.defer(() -> container.getBlobAsyncClient(BlobNames.of(name)).getProperties())
                .onErrorComplete(BlobErrors::isBlobMissing);
    }

    private static Mono<ListedHold> hold(String name, BlobProperties found) {
        try {
            return Mono.justOrEmpty(hold(found.getLeaseStatus(), found.getMetadata()));
        } catch (IllegalArgumentException foreign) {
            return Mono.error(new LockBackendException(
                    name, Kind.PERMANENT, "the blob's metadata are not a lock's: " + foreign.getMessage(), foreign));
        }
    }

    /** A leased blob without a holder is no grant yet: its first token is still to be written. */
    private static Optional<ListedHold> hold(LeaseStatusType lease, @Nullable Map<String, String> metadata) {
        if (lease != LeaseStatusType.LOCKED || metadata == null) {
            return Optional.empty();
        }
        return Optional.ofNullable(metadata.get(LeasedBlob.HOLDER))
                .map(holder -> new ListedHold(
                        Holder.parse(holder),
                        1,
                        Long.parseLong(metadata.getOrDefault(LeasedBlob.TOKEN, "")),
                        BlobLockBackend.LEASE_TIMES.longest(),
                        null));
    }

    private static ListedLock lock(String name, ListedHold hold) {
        return new ListedLock(name, 1, List.of(hold), 0, List.of());
    }

    private static <T> Mono<T> call(String name, Mono<T> request) {
        return request.contextWrite(BlobLockBackend.REPLY_TIMEOUT)
                .onErrorMap(e -> BlobErrors.of(name, e))
                .onErrorStop(); // G11
    }
}
