package io.reactivelock.kubernetes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A namespace with the service account and the Role of the manual. Its backends have exactly these rights. */
final class TestNamespace implements AutoCloseable {
    static final Duration LEASE = Duration.ofMinutes(10);

    private static final Path PAGE = Path.of("../../../docs/stores/kubernetes.md");
    private static final String VERBS = "get, create, update, list, delete";

    final KubernetesServer server;
    final String name;
    final String token;
    private final Queue<LockBackend> opened = new ConcurrentLinkedQueue<>();

    TestNamespace() {
        this(KubernetesServer.shared());
    }

    TestNamespace(KubernetesServer server) {
        this(server, VERBS);
    }

    /** @param verbs replace those of the manual's Role */
    TestNamespace(KubernetesServer server, String verbs) {
        this.server = server;
        name = server.newNamespace();
        String rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/" + name;
        assertThat(manifest("Role")).contains("verbs: [" + VERBS + "]");
        create("/api/v1/namespaces/" + name + "/serviceaccounts", manifest("ServiceAccount"));
        create(rbac + "/roles", manifest("Role").replace(VERBS, verbs));
        create(rbac + "/rolebindings", manifest("RoleBinding"));
        token = newToken("{}");
        // The server's authorizer learns of the Role a little later.
        String review = """
                spec:
                  user: system:serviceaccount:%s:billing
                  resourceAttributes: {namespace: %s, group: coordination.k8s.io, resource: leases, verb: %s}
                """.formatted(name, name, verbs.replaceFirst(",.*", ""));
        waitUntil(() -> create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
                .getObject("status")
                .getBoolean("allowed"));
    }

    static String manifest(String kind) {
        try {
            return Pattern.compile("(?s)```yaml\n(.*?)```")
                    .matcher(Files.readString(PAGE))
                    .results()
                    .flatMap(block -> Stream.of(block.group(1).split("---\n", -1)))
                    .filter(document -> document.contains("\nkind: " + kind + "\n"))
                    .findFirst()
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String newToken(String spec) {
        return create("/api/v1/namespaces/" + name + "/serviceaccounts/billing/token", "spec: " + spec)
                .getObject("status")
                .getString("token");
    }

    JsonObject create(String path, String manifest) {
        HttpResponse<String> reply = server.send("POST", path + "?fieldValidation=Strict", manifest);
        assertThat(reply.statusCode()).as(reply.body()).isEqualTo(201);
        return json(reply);
    }

    String leases() {
        return "/apis/coordination.k8s.io/v1/namespaces/" + name + "/leases";
    }

    /** Sends a request for the Lease of a lock as the administrator. */
    HttpResponse<String> send(String method, String lockName, String body) {
        return server.send(method, leases() + "/" + LeaseNames.of(lockName), body);
    }

    JsonObject spec(String lockName) {
        return json(send("GET", lockName, "")).getObject("spec");
    }

    void delete(String lockName) {
        assertThat(send("DELETE", lockName, "").statusCode()).isEqualTo(200);
    }

    List<String> leaseNames() {
        return json(server.send("GET", leases(), "")).getArray("items").stream()
                .map(item -> ((JsonObject) item).getObject("metadata").getString("name"))
                .toList();
    }

    KubernetesLockBackend.Builder builder(int port) {
        return KubernetesLockBackend.builder()
                .url("https://127.0.0.1:" + port)
                .namespace(name)
                .caFile(server.caFile())
                .token(token)
                .identity("pod-1")
                .replyTimeout(PATIENCE);
    }

    Connections connections() {
        return new Connections(
                server.url(), AccountFiles.trusting(server.caFile()), () -> token, PATIENCE, Schedulers.parallel());
    }

    KubernetesLockBackend backend() {
        return open(builder(server.port()));
    }

    /** Builds a backend that closes with this namespace. */
    KubernetesLockBackend open(KubernetesLockBackend.Builder builder) {
        KubernetesLockBackend backend = builder.build();
        opened.add(backend);
        return backend;
    }

    static JsonObject json(HttpResponse<String> reply) {
        try {
            return JsonParser.object().from(reply.body());
        } catch (JsonParserException e) {
            throw new AssertionError(reply.body(), e);
        }
    }

    static Mono<AttemptResult> attempt(LockBackend backend, String name, Holder holder) {
        return backend.tryAcquire(new AcquireCommand(name, holder, LEASE, 0, 1));
    }

    static long granted(LockBackend backend, String name, Holder holder) {
        return get(attempt(backend, name, holder).cast(AttemptResult.Granted.class))
                .token();
    }

    @Override
    public void close() {
        opened.forEach(backend -> backend.close().block(PATIENCE));
    }
}
