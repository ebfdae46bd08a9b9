package io.reactivelock.azureblob;

import static io.reactivelock.Waiting.get;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@DisplayName("Revocations on the emulator, with faults between their requests")
@Tag("nightly")
class BlobDirectoryTest {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final HttpPipelinePolicy NO_FAULT = (call, next) -> next.process();
    private static final Duration LEASE = LastingLeases.TIME;
    private static final String NAME = "job";

    private final String containerName = UUID.randomUUID().toString();
    private final BlobContainerAsyncClient container = container(NO_FAULT);
    private final LockBackend backend = BlobLockBackend.create(container);
    private final LockDirectory directory = backend.directory().orElseThrow();
    private final Holder holder = newHolder();

    @BeforeEach
    void createContainer() {
        get(container.createIfNotExists());
    }

    @Test
    @DisplayName("O3, O5: after a crash before the metadata, the holder has lost, and a repeat finishes the revocation")
    void finishesAfterACrash() {
        ListedHold hold = halfRevoked();
        assertThat(renews(backend)).isFalse();
        assertThat(get(backend.release(NAME, holder))).isFalse();
        assertThat(get(take(newHolder()))).isFalse();

        assertThat(get(directory.revoke(NAME, hold()))).isTrue();
        assertThat(hold().holder()).isEqualTo(hold.standIn());
    }

    @Test
    @DisplayName("C2, O3: the release of a half-revoked lock does not confirm the holder's own release")
    void releasesAfterACrash() {
        get(directory.release(NAME, halfRevoked()).thenReturn(true));

        assertThat(get(backend.release(NAME, holder))).isFalse();
        assertThat(get(take(newHolder()))).isTrue();
    }

    @Test
    @DisplayName("O3: a revocation succeeds if the SDK repeats each write after a lost reply")
    void survivesLostReplies() {
        ListedHold hold = held();
        Set<String> lost = ConcurrentHashMap.newKeySet();
        LockDirectory lossy = operator((call, next) -> !write(call).isEmpty() && lost.add(write(call))
                ? next.process()
                        .flatMap(HttpResponse::getBodyAsByteArray)
                        .then(Mono.error(new IOException("reply lost")))
                : next.process());

        assertThat(get(lossy.revoke(NAME, hold))).isTrue();
        get(lossy.release(NAME, hold).thenReturn(true));
        assertThat(lost).containsExactlyInAnyOrder("change", "metadata", "release");
        assertThat(get(take(newHolder()))).isTrue();
    }

    @Test
    @DisplayName("O3: a late change of the lease does not reach a later grant of the same holder")
    void leavesALaterGrantAlone() {
        ListedHold hold = held();
        Holder other = newHolder();
        Mono<Boolean> regrant = backend.release(NAME, holder)
                .then(take(other))
                .then(backend.release(NAME, other))
                .then(take(holder));

        assertThat(get(operator(before("change", regrant)).revoke(NAME, hold))).isFalse();
        assertThat(renews(backend)).isTrue();
    }

    @Test
    @DisplayName("O3: a renewal with a new lease time does not retake a lock that was freed between its two requests")
    void renewalRetakesNothing() {
        ListedHold hold = held();
        Mono<Void> revocation = directory.revoke(NAME, hold).then(directory.release(NAME, hold));

        // This backend does not know the lease's time, so it acquires again.
        assertThat(renews(BlobLockBackend.create(container(before("acquire", revocation)))))
                .isFalse();
        assertThat(get(take(newHolder()))).isTrue();
    }

    @Test
    @DisplayName("A9, O2: a pass omits foreign blobs and names that share only the encoded start of the prefix")
    void omitsForeignBlobs() {
        held();
        leaseForeign("not base64!", holder.toString());
        leaseForeign(BlobNames.of("jo"), "me");
        leaseForeign(BlobNames.of("k"), holder.toString());

        assertThat(names("")).containsExactlyInAnyOrder(NAME, "k");
        assertThat(names("j")).containsExactly(NAME);
        assertThatThrownBy(() -> get(directory.inspect("jo"))).hasFieldOrPropertyWithValue("kind", Kind.PERMANENT);
    }

    @Test
    @DisplayName("O1: a missing container is an error, not a free lock")
    void reportsAMissingContainer() {
        get(container.deleteIfExists());

        assertThatThrownBy(() -> get(directory.inspect(NAME).hasElement()))
                .hasFieldOrPropertyWithValue("kind", Kind.PERMANENT);
    }

    private List<String> names(String prefix) {
        return get(directory.listing().orElseThrow().list(prefix, null)).locks().stream()
                .map(ListedLock::name)
                .toList();
    }

    private void leaseForeign(String blobName, String storedHolder) {
        BlobAsyncClient blob = container.getBlobAsyncClient(blobName);
        get(blob.upload(BinaryData.fromString(""), true)
                .then(blob.setMetadata(Map.of("holder", storedHolder, "token", "1")))
                .then(new BlobLeaseClientBuilder()
                        .blobAsyncClient(blob)
                        .buildAsyncClient()
                        .acquireLease(-1)));
    }

    private ListedHold halfRevoked() {
        ListedHold hold = held();
        LockDirectory dying = operator((call, next) ->
                write(call).equals("metadata") ? Mono.error(new IllegalStateException("crash")) : next.process());
        assertThatThrownBy(() -> get(dying.revoke(NAME, hold)))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNKNOWN));
        return hold;
    }

    /** Lets the event happen before the first such write leaves. */
    private static HttpPipelinePolicy before(String write, Mono<?> event) {
        AtomicBoolean happened = new AtomicBoolean();
        return (call, next) -> write(call).equals(write) && !happened.getAndSet(true)
                ? event.then(Mono.defer(next::process))
                : next.process();
    }

    /** Returns "metadata", the action on a lease, or an empty text for other requests. */
    private static String write(HttpPipelineCallContext call) {
        String action = call.getHttpRequest().getHeaders().getValue(HttpHeaderName.fromString("x-ms-lease-action"));
        boolean metadata = call.getHttpRequest().getUrl().toString().contains("comp=metadata");
        return metadata ? "metadata" : Objects.requireNonNullElse(action, "");
    }

    private LockDirectory operator(HttpPipelinePolicy fault) {
        return BlobLockBackend.create(container(fault)).directory().orElseThrow();
    }

    private BlobContainerAsyncClient container(HttpPipelinePolicy fault) {
        return new BlobServiceClientBuilder()
                .connectionString(AZURITE.address())
                .retryOptions(new RequestRetryOptions(RetryPolicyType.FIXED, 24, (Integer) null, 100L, 100L, null))
                .addPolicy(new LastingLeases())
                .addPolicy(fault)
                .buildAsyncClient()
                .getBlobContainerAsyncClient(containerName);
    }

    private Mono<Boolean> take(Holder who) {
        return backend.tryAcquire(new AcquireCommand(NAME, who, LEASE, 0, 1)).map(Granted.class::isInstance);
    }

    private boolean renews(LockBackend client) {
        return get(client.renew(List.of(new Renewal(NAME, holder, LEASE))).single()) instanceof RenewalResult.Renewed;
    }

    private ListedHold held() {
        assertThat(get(take(holder))).isTrue();
        return hold();
    }

    private ListedHold hold() {
        return get(directory.inspect(NAME)).holds().get(0);
    }
}
