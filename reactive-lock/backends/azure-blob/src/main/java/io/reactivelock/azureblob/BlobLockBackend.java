package io.reactivelock.azureblob;

import com.azure.storage.blob.BlobContainerAsyncClient;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WriteAccess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * A lock backend that uses the blob leases of Azure Storage. It is tested on the emulator Azurite, not on Azure.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(BlobLockBackend.create(container)); // your BlobContainerAsyncClient
 * }</pre>
 *
 * <p>The container must exist and hold only locks. Each lock name leaves an empty blob with the last fencing token in
 * its metadata; deleting the blob restarts the tokens.
 *
 * <p>Azure supports lease times of 15 to 60 whole seconds. Waiters poll. A failover to another region can grant a lock
 * twice.
 *
 * <p>Thread-safe. The backend does not close the container's client. See {@code docs/stores/others.md} for permissions
 * and costs.
 */
public final class BlobLockBackend implements LockBackend {
    static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofSeconds(15), Duration.ofSeconds(60), Duration.ofSeconds(1));

    /** The SDK's HTTP client closes a connection that is silent for this long. Its own default is a minute. (G10) */
    static final Context REPLY_TIMEOUT = Context.of("azure-response-timeout", Duration.ofSeconds(5));

    private static final int BLOBS_PER_STEP = 1_000;

    private final BlobContainerAsyncClient container;
    private final LockDirectory directory;
    private final WriteAccess access = new WriteAccess(BlobErrors::isDenial);

    /** The duration of each held blob lease, in seconds. */
    private final Map<Holder, Integer> times = new ConcurrentHashMap<>();

    BlobLockBackend(BlobContainerAsyncClient container, int blobsPerStep) {
        this.container = Objects.requireNonNull(container, "container");
        this.directory = new BlobDirectory(container, blobsPerStep);
    }

    /**
     * Creates a backend on the given container.
     *
     * @param container an existing container; the backend does not close its client
     * @return the backend
     */
    public static BlobLockBackend create(BlobContainerAsyncClient container) {
        return new BlobLockBackend(container, BLOBS_PER_STEP);
    }

    static int seconds(Duration leaseTime) {
        return (int) LEASE_TIMES.roundUp(leaseTime).toSeconds();
    }

    private LeasedBlob blob(String name, Holder holder) {
        return new LeasedBlob(container, name, holder);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return write(
                        command.name(),
                        Mono.defer(() -> blob(command.name(), command.holder()).tryAcquire(command)))
                .doOnNext(result -> {
                    if (result instanceof AttemptResult.Granted) {
                        times.put(command.holder(), seconds(command.leaseTime()));
                    }
                });
    }

    private <T> Mono<T> write(String name, Mono<T> requests) {
        return access.observe(requests, denial -> BlobErrors.of(name, denial).asUnknown())
                .contextWrite(REPLY_TIMEOUT)
                .onErrorMap(e -> BlobErrors.of(name, e));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.fromIterable(renewals).flatMapDelayError(this::renew, 64, 64);
    }

    private Mono<RenewalResult> renew(Renewal renewal) {
        Holder holder = renewal.holder();
        int seconds = seconds(renewal.leaseTime());
        Mono<Boolean> renew = Mono.defer(
                () -> blob(renewal.name(), holder).renew(seconds, Objects.equals(times.get(holder), seconds)));
        return write(renewal.name(), renew).map(held -> {
            if (held) {
                times.put(holder, seconds);
                return new RenewalResult.Renewed(holder, LEASE_TIMES.roundUp(renewal.leaseTime()));
            }
            times.remove(holder);
            return new RenewalResult.Lost(holder);
        });
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return write(name, Mono.defer(() -> blob(name, holder).release())).doOnNext(freed -> times.remove(holder));
    }

    /**
     * {@return the holders of all clients} Azure does not reveal the end of a lease, so the remaining time is always 60
     * seconds.
     */
    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(directory);
    }

    /**
     * Returns the guarantee when servers fail. One region is consistent, but a failover of the account to another
     * region can lose the last grants.
     *
     * @return {@link Consistency#FAILOVER_CAN_GRANT_TWICE}
     */
    @Override
    public Consistency consistency() {
        return Consistency.FAILOVER_CAN_GRANT_TWICE;
    }

    @Override
    public LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }

    @Override
    public Mono<Void> ping() {
        return container.getProperties().then().contextWrite(REPLY_TIMEOUT).onErrorMap(e -> BlobErrors.of("ping", e));
    }

    /** Does nothing, because the caller owns the container's client. */
    @Override
    public Mono<Void> close() {
        return Mono.empty();
    }
}
