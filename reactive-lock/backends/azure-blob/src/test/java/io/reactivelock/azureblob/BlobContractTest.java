package io.reactivelock.azureblob;

import static org.assertj.core.api.Assertions.assertThat;

import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Azure's shortest lease is 15 seconds, and some tests wait for two leases to end. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
@Tag("delayed")
class BlobContractTest implements LockListingContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final int BLOBS_PER_STEP = 10;

    private static BlobContainerAsyncClient container;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        container = new BlobServiceClientBuilder()
                .connectionString(AZURITE.address())
                .buildAsyncClient()
                .getBlobContainerAsyncClient("locks");
        container.createIfNotExists().block(Duration.ofMinutes(2));
        backend = BlobLockBackend.create(container);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return new BlobLockBackend(container, BLOBS_PER_STEP);
    }

    @Override
    public int locksForSeveralSteps() {
        return BLOBS_PER_STEP + 1;
    }

    // With delayed replies, these three tests outlast their leases, and Azure has no longer ones.

    @Test
    @Override
    @Tag("undelayed")
    @DisplayName("D2: exactly one concurrent attempt is granted, and repeating it returns its token")
    public void grantsToOneAtATime() {
        LockListingContract.super.grantsToOneAtATime();
    }

    @Test
    @Override
    @Tag("undelayed")
    @DisplayName("O2: a pass reports every held lock of a prefix in several steps, and no released lock")
    public void listsInSteps() {
        LockListingContract.super.listsInSteps();
    }

    @Test
    @Override
    @Tag("undelayed")
    @DisplayName("O2: a prefix is plain text, and a listed lock has its name, holder and token")
    public void takesAPrefixAsText() {
        LockListingContract.super.takesAPrefixAsText();
    }

    /** Waits for a lease of 45 seconds. */
    @Test
    @Override
    @Tag("nightly")
    @DisplayName("O3: a revoked lock becomes free without an operator, but not before its lease would have ended")
    public void freesARevokedLockAtTheEndOfItsLease() {
        LockListingContract.super.freesARevokedLockAtTheEndOfItsLease();
    }

    /** Has a longer timeout, because one test waits for twice the shortest lease. */
    @Override
    public ContractTime time() {
        return new ContractTime() {
            @Override
            public Scheduler scheduler() {
                return Schedulers.parallel();
            }

            @Override
            public LockClientOptions options() {
                return LockClientOptions.defaults();
            }

            @Override
            public <T> T await(Mono<T> value) {
                return Objects.requireNonNull(value.block(Duration.ofMinutes(2)));
            }
        };
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(15);
    }

    @Override
    public Duration longLeaseTime() {
        return Duration.ofSeconds(30);
    }

    /** Acquires concurrently, because sequential calls would outlast the longest lease on a busy machine. */
    @Test
    @Override
    @DisplayName("Different names are different locks, for any characters in the names")
    public void keepsNamesApart() {
        String base = LockBackendContract.newName();
        List<String> names = Stream.of("", " ", "{a}", "}", "%7D", "%", "/", "..", "é", "x".repeat(400))
                .map(end -> base + end)
                .toList();
        assertThat(granted(names)).isEqualTo(names.size());
        assertThat(granted(names)).isZero();
    }

    private long granted(List<String> names) {
        return time().await(Flux.fromIterable(names)
                .flatMap(name -> backend.tryAcquire(
                        new AcquireCommand(name, LockBackendContract.newHolder(), Duration.ofMinutes(1), 0, 1)))
                .filter(Granted.class::isInstance)
                .count());
    }

    @Test
    @Override
    @DisplayName("B3: each of many concurrent renewals gets its own result")
    public void renewsManyAtATime() {
        List<Renewal> renewals = IntStream.range(0, 30)
                .mapToObj(i -> new Renewal(
                        LockBackendContract.newName(), LockBackendContract.newHolder(), Duration.ofMinutes(1)))
                .toList();
        List<Renewal> held = renewals.subList(10, 30);
        time().await(Flux.fromIterable(held)
                .flatMap(lease ->
                        backend.tryAcquire(new AcquireCommand(lease.name(), lease.holder(), lease.leaseTime(), 0, 1)))
                .collectList());
        assertThat(time().await(backend.renew(renewals).collectList()))
                .containsExactlyInAnyOrderElementsOf(renewals.stream()
                        .map(lease -> held.contains(lease)
                                ? new RenewalResult.Renewed(lease.holder(), lease.leaseTime())
                                : new RenewalResult.Lost(lease.holder()))
                        .toList());
    }
}
