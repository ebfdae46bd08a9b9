package io.reactivelock.azureblob;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@DisplayName("Locks on the emulator, with faults")
@Tag("nightly")
class BlobFaultsTest implements MovedEndpointContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final HttpPipelinePolicy NO_FAULT = (call, next) -> next.process();

    private final String containerName = UUID.randomUUID().toString();

    private BlobContainerAsyncClient container(HttpPipelinePolicy fault) {
        return container(AZURITE.address(), fault);
    }

    private BlobContainerAsyncClient container(String address, HttpPipelinePolicy fault) {
        return new BlobServiceClientBuilder()
                .connectionString(address)
                .retryOptions(new RequestRetryOptions(RetryPolicyType.FIXED, 24, (Integer) null, 100L, 100L, null))
                .addPolicy(fault)
                .buildAsyncClient()
                .getBlobContainerAsyncClient(containerName);
    }

    @BeforeEach
    void createContainer() {
        container(NO_FAULT).createIfNotExists().block(PATIENCE);
    }

    @Test
    @DisplayName("A2: the lock is granted if the SDK repeats the write of the token")
    void grantsAfterALostReply() {
        AtomicBoolean lost = new AtomicBoolean();

        assertThat(attempt((call, next) -> writesToken(call) && !lost.getAndSet(true)
                        ? next.process()
                                .flatMap(HttpResponse::getBodyAsByteArray)
                                .then(Mono.error(new IOException("reply lost")))
                        : next.process()))
                .hasFieldOrPropertyWithValue("token", 1L);
        assertThat(lost).isTrue();
    }

    @Test
    @DisplayName("A7: a conflict without a rival is an error, and leaves the lock free")
    void reportsAConflictWithoutARivalAsAnError() {
        for (String code : List.of("ContainerBeingDeleted", "BlobImmutableDueToPolicy")) {
            assertThatThrownBy(() -> attempt(refuseToken(code)))
                    .hasFieldOrPropertyWithValue("kind", LockBackendException.Kind.PERMANENT);
        }
        assertThat(attempt(NO_FAULT)).isInstanceOf(AttemptResult.Granted.class);
    }

    @Test
    @DisplayName("A12: a lease that got no token and could not be released is an unknown outcome")
    void reportsAKeptLeaseAsUnknown() {
        HttpPipelinePolicy refusal = refuseToken("BlobImmutableDueToPolicy");
        HttpHeaderName action = HttpHeaderName.fromString("x-ms-lease-action");

        assertThatThrownBy(() -> attempt((call, next) ->
                        "release".equals(call.getHttpRequest().getHeaders().getValue(action))
                                ? Mono.error(new IllegalStateException("not sent"))
                                : refusal.process(call, next)))
                .hasFieldOrPropertyWithValue("kind", LockBackendException.Kind.UNKNOWN);
        assertThat(attempt(NO_FAULT)).isInstanceOf(AttemptResult.Busy.class);
    }

    @Test
    @DisplayName("G10: the SDK leaves a silent connection after the backend's limit, not after its own minute")
    void limitsTheWaitForAReply() {
        URI emulator = URI.create(container(NO_FAULT).getAccountUrl());
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        try (TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort())) {
            proxy.swallowRequests();
            String address = AZURITE.address().replace(emulator.getAuthority(), proxy.host() + ":" + proxy.port());
            HttpPipelinePolicy moveAfterFailure =
                    (call, next) -> next.process().doOnError(TimeoutException.class, failure -> {
                        failures.add(failure);
                        proxy.moveTo(emulator.getHost(), emulator.getPort());
                    });

            BlobLockBackend.create(container(address, moveAfterFailure)).ping().block(PATIENCE);
        }
        assertThat(failures.get(0)).hasMessageContaining("5000");
    }

    /** Provokes a real refusal by a write in between, and replaces its error code. */
    private static HttpPipelinePolicy refuseToken(String code) {
        return (call, next) -> writesToken(call)
                ? next.clone()
                        .process()
                        .flatMap(HttpResponse::getBodyAsByteArray)
                        .then(Mono.defer(next::process))
                        .doOnNext(reply -> reply.getHeaders().set(HttpHeaderName.fromString("x-ms-error-code"), code))
                : next.process();
    }

    private static boolean writesToken(HttpPipelineCallContext call) {
        return call.getHttpRequest().getUrl().toString().contains("comp=metadata");
    }

    private AttemptResult attempt(HttpPipelinePolicy fault) {
        return ContractTime.real()
                .await(BlobLockBackend.create(container(fault))
                        .tryAcquire(new AcquireCommand("job", newHolder(), longLeaseTime(), 0, 1)));
    }

    /** The front ends of an account all serve the same data, and the emulator has no read-only mode. */
    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Duration longLeaseTime() {
        return Duration.ofMinutes(1);
    }

    @Override
    public Deployment deploy(OldServer old) {
        URI emulator = URI.create(container(NO_FAULT).getAccountUrl());
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return new InetSocketAddress(emulator.getHost(), emulator.getPort());
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                return BlobLockBackend.create(container(
                        AZURITE.address()
                                .replace(emulator.getAuthority(), address.getHostString() + ":" + address.getPort()),
                        NO_FAULT));
            }

            @Override
            public InetSocketAddress failOver() {
                return first();
            }

            @Override
            public void close() {
                // other tests share the emulator
            }
        };
    }
}
