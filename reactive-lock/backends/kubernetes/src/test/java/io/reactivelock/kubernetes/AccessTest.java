package io.reactivelock.kubernetes;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.kubernetes.TestNamespace.attempt;
import static io.reactivelock.kubernetes.TestNamespace.granted;
import static io.reactivelock.kubernetes.TestNamespace.manifest;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;

import com.grack.nanojson.JsonObject;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The pod, the token, the certificate and the rights. Each pod is a folder and variables of the test's own. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class AccessTest {
    private static final List<String> VERBS = List.of("get", "create", "update", "list", "delete");

    private final KubernetesServer server = KubernetesServer.shared();

    @Test
    void findsEverythingInThePodAndFollowsItsToken(@TempDir Path account) throws IOException {
        try (TestNamespace namespace = new TestNamespace()) {
            Files.copy(server.caFile(), account.resolve("ca.crt"));
            Files.writeString(account.resolve("namespace"), namespace.name);
            Files.writeString(account.resolve("token"), "expired");
            Map<String, String> variables = Map.of(
                    "KUBERNETES_SERVICE_HOST", "127.0.0.1",
                    "KUBERNETES_SERVICE_PORT", Integer.toString(server.port()),
                    "HOSTNAME", "billing-7d9f-x2");
            LockBackend backend = namespace.open(
                    KubernetesLockBackend.builder().pod(variables, account).replyTimeout(PATIENCE));
            assertFails(backend.ping(), Kind.TRANSIENT, "status 401");

            Files.writeString(account.resolve("token"), namespace.token + "\n");
            Holder holder = newHolder();
            granted(backend, "billing", holder);
            assertThat(namespace.spec("billing")).containsEntry("holderIdentity", "billing-7d9f-x2_" + holder);

            Files.delete(account.resolve("token"));
            assertFails(backend.ping(), Kind.PERMANENT, "there is no token");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"get", "create", "update", "list", "delete"})
    @DisplayName("A9: a missing right is a permanent error that names the verb")
    void namesAMissingVerb(String verb) {
        String others = String.join(
                ", ", VERBS.stream().filter(other -> !other.equals(verb)).toList());
        try (TestNamespace namespace = new TestNamespace(server, others)) {
            LockBackend backend = namespace.backend();
            Holder holder = newHolder();
            backend.ping().block(PATIENCE);

            assertFails(
                    attempt(backend, "billing", holder)
                            .then(backend.release("billing", holder))
                            .then(backend.forgetUnused("", Duration.ZERO)),
                    Kind.PERMANENT,
                    "cannot " + verb + " leases in the namespace " + namespace.name + ": status 403");
        }
    }

    @Test
    void refusesAServerWhoseCertificateIsNotTrusted() {
        LockBackend backend = KubernetesLockBackend.builder()
                .url(server.url())
                .namespace("default")
                .replyTimeout(PATIENCE)
                .build();

        assertFails(backend.ping(), Kind.PERMANENT, "is not trusted");
        backend.close().block(PATIENCE);
    }

    @Test
    void theFlowSchemaOfTheManualAppliesToLeases() {
        try (TestNamespace namespace = new TestNamespace()) {

            JsonObject schema = namespace.create(
                    "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas",
                    manifest("FlowSchema").replace("shop", namespace.name));
            String uid = schema.getObject("metadata").getString("uid");
            Connections account = namespace.connections();

            waitUntil(() -> get(account.exchange("", "GET", namespace.leases() + "/billing", null))
                    .headers()
                    .allValues("X-Kubernetes-PF-FlowSchema-UID")
                    .contains(uid));
            account.close();
        }
    }
}
