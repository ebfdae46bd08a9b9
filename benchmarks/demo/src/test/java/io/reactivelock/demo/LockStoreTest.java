package io.reactivelock.demo;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

@DisplayName("./demo --locks")
@Tag("nightly")
class LockStoreTest {
    private static final Duration LEASE = Duration.ofSeconds(20);

    /** A worker gets the store's address as one string. {@link DemoShopTest} covers the locks in the stock database. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"POSTGRES", "MYSQL", "MARIADB"})
    @DisplayName("a worker takes its locks from each store")
    void aWorkerAcquiresALockInEachStore(LockStore store) {
        if (store == LockStore.ETCD) {
            DemoShopTest.assumeEtcd();
        }
        if (store == LockStore.KUBERNETES) {
            KubernetesServer.missing().ifPresent(Assumptions::abort);
        }
        try (Resources resources = new Resources()) {
            String stock = PostgresServer.shared().r2dbcUrl();
            DemoServers servers = DemoServers.open(store, null, stock, resources);
            String uri = Objects.requireNonNull(servers.setting().locks());
            LockBackend backend = Session.backend(uri, LEASE);
            LockClient locks = LockClient.create(backend);
            LockRequest request = LockRequest.of("item:1")
                    .leaseTime(Session.leaseTime(backend, LEASE))
                    .waitTime(PATIENCE);

            assertThat(locks.withLock(request, lease -> Mono.just(lease.name())).block(PATIENCE))
                    .isEqualTo("item:1");

            locks.close().block(PATIENCE);
        }
    }
}
