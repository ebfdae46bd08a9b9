package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.releases.Release;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.upgrades.application.Application;
import io.reactivelock.upgrades.application.KubernetesApplication;
import io.reactivelock.upgrades.application.Scenario;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A row is a Lease in JSON, without the fields that the API server assigns. */
@DisplayName("Kubernetes across releases")
@Tag("nightly")
class KubernetesStoreTest extends StoreContract<KubernetesApplication> {
    @RegisterExtension
    static final KubernetesExtension KUBERNETES = new KubernetesExtension();

    private static final Set<String> WRITTEN_METADATA = Set.of("name", "labels", "annotations");

    /** Versions of 19 digits, like a time in nanoseconds. */
    private static final long NANOSECONDS = 1_760_000_000_000_000_000L;

    private String leases;

    KubernetesStoreTest() {
        super("kubernetes", KubernetesApplication.class, "reactive-lock-kubernetes");
    }

    @Override
    Stream<Release> releases() {
        return Release.since(Release.MAIN_1409573E);
    }

    @Override
    List<String> emptyStore() {
        KubernetesServer server = KUBERNETES.server();
        String namespace = server.newNamespace();
        leases = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
        return List.of(
                server.url(),
                namespace,
                server.tokenFile().toString(),
                server.caFile().toString());
    }

    @Override
    List<List<String>> rows() {
        JsonArray items = new JsonObject(send("GET", "", 200)).getJsonArray("items");
        return IntStream.range(0, items.size())
                .mapToObj(items::getJsonObject)
                .map(lease -> {
                    lease.getJsonObject("metadata").fieldNames().retainAll(WRITTEN_METADATA);
                    return List.of(lease.encode());
                })
                .toList();
    }

    @Override
    void insert(List<String> row) {
        send("POST", row.get(0), 201);
    }

    @ParameterizedTest(name = "from {0}")
    @ValueSource(longs = {0, 1L << 43, NANOSECONDS, Long.MAX_VALUE - 1_000_000})
    @DisplayName("issues rising tokens within a guard's range across deletions, whatever the size of resourceVersion")
    void raisesTokensWithAnyVersion(long offset) throws Exception {
        try (ShiftedVersions relay = new ShiftedVersions(KUBERNETES.server(), offset)) {
            List<String> address = List.of(relay.url(), emptyStore().get(1));
            long last = 0;
            for (int round = 0; round < 2; round++) {
                last = takeTokensAbove(last, address);
                deleteTheLease();
            }
        }
    }

    @ParameterizedTest(name = "from {0}")
    @ValueSource(longs = {0, NANOSECONDS})
    @Tag("mixed")
    @DisplayName("shares a lock and its tokens between the versions, with a small and a large resourceVersion")
    void versionsShareALockWithAnyVersion(long offset, @TempDir Path folder) throws Exception {
        try (ShiftedVersions relay = new ShiftedVersions(KUBERNETES.server(), offset)) {
            List<String> address = List.of(relay.url(), emptyStore().get(1));
            long first = takeTokensAbove(0, address);

            MixedRun run = MixedRun.withOneLock(versions(folder), address, folder);

            run.assertNoUpdateIsLost();
            run.assertTokensRise();
            assertThat(run.tokens().get(0)).isGreaterThan(first);
            deleteTheLease();
            takeTokensAbove(Collections.max(run.tokens()), address);
        }
    }

    /** Takes as many tokens as two grants of a new process can, and returns the last one. */
    private static long takeTokensAbove(long earlier, List<String> address) throws Exception {
        long last = earlier;
        try (Application today = new KubernetesApplication(address)) {
            for (int i = 0; i < 2; i++) {
                Holder holder = ScenarioChecks.newHolder();
                Granted grant = (Granted) await(today.backend()
                        .tryAcquire(new AcquireCommand(Scenario.RESOURCE, holder, Scenario.DAY, 0, Integer.MAX_VALUE)));
                assertThat(grant.token()).isGreaterThan(last).isLessThanOrEqualTo(1L << 62);
                last = grant.token() + grant.tokens() - 1;
                assertThat(await(today.backend().release(Scenario.RESOURCE, holder)))
                        .isTrue();
            }
        }
        return last;
    }

    private void deleteTheLease() {
        assertThat(KUBERNETES
                        .server()
                        .send("DELETE", leases + "/" + Scenario.RESOURCE, "")
                        .statusCode())
                .isEqualTo(200);
    }

    private String send(String method, String body, int expectedStatus) {
        HttpResponse<String> reply = KUBERNETES.server().send(method, leases, body);
        assertThat(reply.statusCode()).as(reply.body()).isEqualTo(expectedStatus);
        return reply.body();
    }
}
