package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.upgrades.application.KubernetesApplication;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A row is a Lease in JSON, without the fields that the API server assigns. */
@DisplayName("Kubernetes across releases")
class KubernetesStoreTest extends StoreContract<KubernetesApplication> {
    @RegisterExtension
    static final KubernetesExtension KUBERNETES = new KubernetesExtension();

    private static final Set<String> WRITTEN_METADATA = Set.of("name", "labels", "annotations");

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

    private String send(String method, String body, int expectedStatus) {
        HttpResponse<String> reply = KUBERNETES.server().send(method, leases, body);
        assertThat(reply.statusCode()).as(reply.body()).isEqualTo(expectedStatus);
        return reply.body();
    }
}
