package io.reactivelock.fencing.azureblob;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobHttpHeaders;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.LeaseStatusType;
import com.azure.storage.blob.options.BlobParallelUploadOptions;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.spi.WriteAccess;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.retry.Retry;

/**
 * A fencing guard that rejects writes of stale holders to a blob in Azure Storage. The resource is the blob's name. The
 * blob's metadata store the fence, and a write succeeds only if the blob is unchanged since the fence was read
 * ({@code If-Match}).
 *
 * <pre>{@code
 * BlobFencingGuard guard = BlobFencingGuard.create(container);
 * guard.withLock(locks, LockRequest.of("report.csv"),
 *                 lease -> report().flatMap(text -> guard.upload(BinaryData.fromString(text))))
 *         .block();
 * }</pre>
 *
 * <p>The first advance creates an empty blob if none exists. Deleting a blob deletes its fence. After an unknown
 * outcome, the holder may upload the same content again.
 *
 * <p>Thread-safe. See {@code docs/fencing-other-stores.md}.
 */
public final class BlobFencingGuard extends RecordFencingGuard {
    private static final String FENCE = "fence";
    private static final String HOLDER = "fenceholder";
    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int PRECONDITION_FAILED = 412;
    private static final int ATTEMPTS = 100;

    /** The SDK's HTTP client closes a connection that is silent for this long. Its own default is a minute. (G10) */
    private static final Context REPLY_TIMEOUT = Context.of("azure-response-timeout", Duration.ofSeconds(5));

    private final BlobContainerAsyncClient container;
    private final WriteAccess access = new WriteAccess(e -> has(e, UNAUTHORIZED) || has(e, FORBIDDEN));

    private BlobFencingGuard(BlobContainerAsyncClient container, FencingGuardOptions options) {
        super(options);
        this.container = Objects.requireNonNull(container, "container");
    }

    /**
     * Creates a guard with default options.
     *
     * @param container the container of the guarded blobs
     * @return the guard
     */
    public static BlobFencingGuard create(BlobContainerAsyncClient container) {
        return create(container, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param container the container of the guarded blobs
     * @param options the number of grants that {@code withLock} tries, and the observer; the timeouts are ignored
     * @return the guard
     */
    public static BlobFencingGuard create(BlobContainerAsyncClient container, FencingGuardOptions options) {
        return new BlobFencingGuard(container, options);
    }

    /**
     * Replaces the blob's content if its fence matches the token. The holder must have advanced. The blob keeps its
     * metadata, tags, content type, encoding, language, disposition and cache control. If a later holder advances
     * during the upload, the outcome is unknown.
     *
     * @param name the blob's name, which is the resource
     * @param token the lease's fencing token
     * @param content the new content
     * @return a Mono that completes when the blob is written
     */
    public Mono<Void> upload(String name, FencingToken token, BinaryData content) {
        BlobAsyncClient blob = container.getBlobAsyncClient(name);
        return guarded(name, token, Mono.defer(() -> {
            // the SDK retries an upload after a lost reply, so a conflict may stem from its own first try
            AtomicBoolean conflicted = new AtomicBoolean();
            Mono<Void> attempt = properties(blob)
                    .filter(found -> isOf(found, token))
                    .switchIfEmpty(refused())
                    .flatMap(found -> replace(blob, found, content))
                    .doOnError(BlobFencingGuard::isChanged, e -> conflicted.set(true));
            return observed(name, content.isReplayable() ? untilUnchanged(attempt) : attempt)
                    .onErrorMap(
                            e -> conflicted.get(),
                            e -> new FencingGuardException(
                                    Kind.UNKNOWN,
                                    "blob '" + FencingGuardException.excerpt(name)
                                            + "' changed during an upload, which may have been written"
                                            + "; check the data before you repeat a write",
                                    e));
        }));
    }

    /**
     * Calls {@link #upload(String, FencingToken, BinaryData)} with the lease in the Reactor Context.
     *
     * @param content the new content
     * @return a Mono that completes when the blob is written
     */
    public Mono<Void> upload(BinaryData content) {
        return withCurrentLease(lease -> upload(lease.name(), lease.token(), content));
    }

    @Override
    protected Mono<Void> raise(String name, FencingToken token) {
        BlobAsyncClient blob = container.getBlobAsyncClient(name);
        return observed(
                name,
                untilUnchanged(blob.getProperties()
                        .flatMap(found -> {
                            StoredFence fence = fence(found);
                            boolean passes = fence == null || fence.token() < token.value() || isOf(found, token);
                            return passes ? store(blob, found, StoredFence.of(token)) : refused();
                        })
                        .onErrorResume(
                                e -> has(e, NOT_FOUND),
                                e -> blob.uploadWithResponse(new BlobParallelUploadOptions(
                                                        BinaryData.fromBytes(new byte[0]))
                                                .setMetadata(with(Map.of(), StoredFence.of(token)))
                                                .setRequestConditions(new BlobRequestConditions().setIfNoneMatch("*")))
                                        .then())
                        .contextWrite(REPLY_TIMEOUT)));
    }

    /** New metadata change the blob's ETag, so an upload in flight fails too. */
    @Override
    protected Mono<Void> replaceFence(String name, StoredFence fence) {
        BlobAsyncClient blob = container.getBlobAsyncClient(name);
        return observed(
                name,
                untilUnchanged(blob.getProperties()
                        .flatMap(found -> {
                            StoredFence stored = fence(found);
                            return stored != null && stored.token() <= fence.token()
                                    ? store(blob, found, fence)
                                    : refused();
                        })
                        .onErrorResume(e -> has(e, NOT_FOUND), e -> refused())
                        .contextWrite(REPLY_TIMEOUT)));
    }

    @Override
    protected Mono<StoredFence> read(String name) {
        return properties(container.getBlobAsyncClient(name)).mapNotNull(BlobFencingGuard::fence);
    }

    @Override
    protected @Nullable Kind kind(Throwable failure) {
        if (!(failure instanceof BlobStorageException answer) || answer.getStatusCode() >= 500) {
            return Kind.UNKNOWN;
        }
        if (isChanged(answer) || isLeased(answer)) {
            return Kind.TRANSIENT;
        }
        return has(answer, CONFLICT) || has(answer, PRECONDITION_FAILED) ? Kind.PERMANENT : null;
    }

    private Mono<Void> observed(String name, Mono<Void> write) {
        return access.observe(
                write,
                denial -> new FencingGuardException(
                        Kind.UNKNOWN,
                        "blob '" + FencingGuardException.excerpt(name) + "' may have been written before a denial: "
                                + denial.getMessage() + "; check the data before you repeat a write",
                        denial));
    }

    /** Reads the fence again if the blob changed between the read and the write. */
    private static Mono<Void> untilUnchanged(Mono<Void> write) {
        return write.retryWhen(Retry.max(ATTEMPTS)
                .filter(BlobFencingGuard::isChanged)
                .onRetryExhaustedThrow((spec, last) -> last.failure()));
    }

    private static boolean isChanged(Throwable failure) {
        return failure instanceof BlobStorageException answer
                && (BlobErrorCode.CONDITION_NOT_MET.equals(answer.getErrorCode())
                        || BlobErrorCode.BLOB_ALREADY_EXISTS.equals(answer.getErrorCode()));
    }

    private static Mono<BlobProperties> properties(BlobAsyncClient blob) {
        return blob.getProperties().contextWrite(REPLY_TIMEOUT).onErrorComplete(e -> has(e, NOT_FOUND));
    }

    /** An upload resets all properties that it omits. It keeps the client's timeout, because content can be large. */
    private static Mono<Void> replace(BlobAsyncClient blob, BlobProperties found, BinaryData content) {
        BlobParallelUploadOptions upload = new BlobParallelUploadOptions(content)
                .setMetadata(found.getMetadata())
                .setHeaders(new BlobHttpHeaders()
                        .setContentType(found.getContentType())
                        .setContentEncoding(found.getContentEncoding())
                        .setContentLanguage(found.getContentLanguage())
                        .setContentDisposition(found.getContentDisposition())
                        .setCacheControl(found.getCacheControl()))
                .setRequestConditions(ifStill(found));
        // tags need a request and a permission of their own
        Mono<BlobParallelUploadOptions> tagged = Objects.requireNonNullElse(found.getTagCount(), 0L) == 0
                ? Mono.just(upload)
                : blob.getTags().contextWrite(REPLY_TIMEOUT).map(upload::setTags);
        // G11: under onErrorContinue, the SDK could skip a failed block and commit the other blocks
        return unlessLeasedSince(blob, found, tagged.flatMap(blob::uploadWithResponse))
                .onErrorStop();
    }

    private static Mono<Void> store(BlobAsyncClient blob, BlobProperties found, StoredFence fence) {
        return unlessLeasedSince(
                blob, found, blob.setMetadataWithResponse(with(found.getMetadata(), fence), ifStill(found)));
    }

    /** A lease that began after the read may have refused only the SDK's repeat of the write. (A12) */
    private static Mono<Void> unlessLeasedSince(BlobAsyncClient blob, BlobProperties found, Mono<?> write) {
        return write.then()
                .onErrorMap(
                        e -> isLeased(e) && found.getLeaseStatus() != LeaseStatusType.LOCKED,
                        e -> new FencingGuardException(
                                Kind.UNKNOWN,
                                "another program leased the blob '" + FencingGuardException.excerpt(blob.getBlobName())
                                        + "' during a write: " + e.getMessage()
                                        + "; check the data before you repeat a write",
                                e));
    }

    private static boolean isLeased(Throwable failure) {
        return failure instanceof BlobStorageException answer
                && BlobErrorCode.LEASE_ID_MISSING.equals(answer.getErrorCode());
    }

    private static BlobRequestConditions ifStill(BlobProperties found) {
        return new BlobRequestConditions().setIfMatch(found.getETag());
    }

    private static Map<String, String> with(Map<String, String> metadata, StoredFence fence) {
        Map<String, String> fenced = new HashMap<>(metadata);
        fenced.put(FENCE, String.valueOf(fence.token()));
        fenced.put(HOLDER, fence.holder());
        return fenced;
    }

    private static @Nullable StoredFence fence(BlobProperties found) {
        String fence = found.getMetadata().get(FENCE);
        String holder = found.getMetadata().get(HOLDER);
        return fence == null || holder == null ? null : new StoredFence(Long.parseLong(fence), holder);
    }

    private static boolean isOf(BlobProperties found, FencingToken token) {
        return StoredFence.of(token).equals(fence(found));
    }

    private static boolean has(Throwable failure, int status) {
        return failure instanceof BlobStorageException answer && answer.getStatusCode() == status;
    }
}
