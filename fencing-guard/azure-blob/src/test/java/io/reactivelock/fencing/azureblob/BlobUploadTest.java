package io.reactivelock.fencing.azureblob;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobAsyncClient;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.models.BlobHttpHeaders;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@DisplayName("A guarded upload, on the emulator")
@Tag("nightly")
class BlobUploadTest {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final HttpPipelinePolicy NO_FAULT = (call, next) -> next.process();

    private final String containerName = UUID.randomUUID().toString();
    private final FencingToken token = new FencingToken(5, newHolder());
    private final BlobFencingGuard guard = BlobFencingGuard.create(container(NO_FAULT));
    private final BlobAsyncClient blob = container(NO_FAULT).getBlobAsyncClient("report");

    private BlobContainerAsyncClient container(HttpPipelinePolicy fault) {
        return new BlobServiceClientBuilder()
                .connectionString(AZURITE.address())
                .retryOptions(new RequestRetryOptions(RetryPolicyType.FIXED, 24, (Integer) null, 100L, 100L, null))
                .addPolicy(fault)
                .buildAsyncClient()
                .getBlobContainerAsyncClient(containerName);
    }

    @BeforeEach
    void advance() {
        container(NO_FAULT)
                .createIfNotExists()
                .then(guard.advance("report", token))
                .block(PATIENCE);
    }

    @Test
    @DisplayName("keeps the blob's headers and tags")
    void keepsProperties() {
        blob.setHttpHeaders(new BlobHttpHeaders()
                        .setContentType("text/csv")
                        .setCacheControl("no-store")
                        .setContentEncoding("identity")
                        .setContentLanguage("de")
                        .setContentDisposition("attachment"))
                .then(blob.setTags(Map.of("team", "sales")))
                .block(PATIENCE);

        upload(NO_FAULT);

        assertThat(blob.getProperties().block(PATIENCE))
                .extracting(
                        BlobProperties::getContentType,
                        BlobProperties::getCacheControl,
                        BlobProperties::getContentEncoding,
                        BlobProperties::getContentLanguage,
                        BlobProperties::getContentDisposition)
                .containsExactly("text/csv", "no-store", "identity", "de", "attachment");
        assertThat(blob.getTags().block(PATIENCE)).isEqualTo(Map.of("team", "sales"));
    }

    @Test
    @DisplayName("ends at the first refusal if another program has leased the blob")
    void stopsAtAForeignLease() {
        new BlobLeaseClientBuilder()
                .blobAsyncClient(blob)
                .buildAsyncClient()
                .acquireLease(-1)
                .block(PATIENCE);
        AtomicInteger replies = new AtomicInteger();

        assertThatThrownBy(() -> upload((call, next) -> next.process().doOnNext(reply -> replies.incrementAndGet())))
                .hasMessageContaining("LeaseIdMissing")
                .hasFieldOrPropertyWithValue("kind", FencingGuardException.Kind.TRANSIENT);
        assertThat(replies).hasValue(2);
    }

    @Test
    @DisplayName("succeeds after a lost reply")
    void survivesALostReply() {
        upload(loseReplyAfter(Mono.empty()));

        assertThat(blob.downloadContent().block(PATIENCE)).hasToString("a,b");
    }

    @Test
    @DisplayName("E9: has an unknown outcome if its reply is lost and a later holder advances")
    void reportsALostReplyAsUnknownAfterALaterAdvance() {
        assertThatThrownBy(() -> upload(loseReplyAfter(guard.advance("report", new FencingToken(6, newHolder())))))
                .hasFieldOrPropertyWithValue("kind", FencingGuardException.Kind.UNKNOWN);
        assertThat(blob.downloadContent().block(PATIENCE)).hasToString("a,b");
    }

    @Test
    @DisplayName("G10: limits the wait for the fence, and leaves the content to the client's timeout")
    void limitsTheWaitForTheFence() {
        List<String> limits = new CopyOnWriteArrayList<>();

        upload((call, next) -> {
            limits.add(call.getHttpRequest().getHttpMethod() + " "
                    + call.getData("azure-response-timeout").orElse("default"));
            return next.process();
        });

        assertThat(limits).containsOnly("HEAD PT5S", "PUT default");
    }

    @Test
    @DisplayName("G11: reports a failure inside the SDK although the subscriber uses onErrorContinue")
    void failsUnderOnErrorContinue() {
        // Stands for the operator that sends the blocks of a large blob, and could skip a failed block.
        HttpPipelinePolicy skippable = (call, next) -> call.getHttpRequest().getHttpMethod() == HttpMethod.PUT
                ? Mono.just(call).handle((request, sink) -> sink.error(new IllegalStateException("not sent")))
                : next.process();
        Mono<Void> upload = BlobFencingGuard.create(container(skippable))
                .upload("report", token, BinaryData.fromString("a,b"))
                .onErrorContinue((e, value) -> {});

        assertThatThrownBy(() -> upload.block(PATIENCE))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("not sent");
    }

    private void upload(HttpPipelinePolicy fault) {
        BlobFencingGuard.create(container(fault))
                .upload("report", token, BinaryData.fromString("a,b"))
                .block(PATIENCE);
    }

    private static HttpPipelinePolicy loseReplyAfter(Mono<Void> meanwhile) {
        AtomicBoolean lost = new AtomicBoolean();
        return (call, next) -> call.getHttpRequest().getHttpMethod() == HttpMethod.PUT && !lost.getAndSet(true)
                ? next.process()
                        .flatMap(HttpResponse::getBodyAsByteArray)
                        .then(meanwhile)
                        .then(Mono.error(new IOException("reply lost")))
                : next.process();
    }
}
