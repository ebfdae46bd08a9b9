package io.reactivelock.azureblob;

import com.azure.storage.blob.BlobContainerAsyncClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Azure's shortest lease is 15 seconds, and some tests wait for two leases to end. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
@Tag("delayed")
class BlobContractTest implements LockListingContract, ShortLivedProcessContract {
    @RegisterExtension
    static final OptionalServerExtension AZURITE = new OptionalServerExtension(OptionalServer.AZURITE);

    private static final int BLOBS_PER_STEP = 10;

    private static BlobContainerAsyncClient container;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        container = new BlobServiceClientBuilder()
                .connectionString(AZURITE.address())
                .addPolicy(new LastingLeases())
                .buildAsyncClient()
                .getBlobContainerAsyncClient("locks");
        container.createIfNotExists().block(LastingLeases.PATIENCE);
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
                return Objects.requireNonNull(value.block(LastingLeases.PATIENCE));
            }
        };
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(15);
    }

    @Override
    public Duration longLeaseTime() {
        return LastingLeases.TIME;
    }
}
