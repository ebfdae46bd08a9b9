package io.reactivelock.testservers;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A real kube-apiserver with its own etcd, on loopback, with TLS and RBAC. It has no nodes and no controllers. Put
 * {@code kube-apiserver} and {@code etcd} on the {@code PATH}, or set {@code REACTIVELOCK_KUBERNETES_EXECUTABLE} and
 * {@code REACTIVELOCK_ETCD_EXECUTABLE}. This class never uses an existing cluster, a kubeconfig or the files of a pod.
 *
 * <p>Does not need JUnit. Thread-safe. The methods block.
 */
public final class KubernetesServer implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("kube-apiserver", "kubernetes");
    private static final String HOST = "127.0.0.1";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static @Nullable KubernetesServer shared;

    private final EmbeddedEtcd etcd;
    private final int port;

    /** The port that tests get, which is that of a proxy if the replies are delayed. */
    private volatile int offeredPort;

    private final Path directory;
    private final String token = UUID.randomUUID().toString();
    private final ServerProcess process;
    private final HttpClient admin;

    private KubernetesServer(EmbeddedEtcd etcd, int port) throws IOException {
        this.etcd = etcd;
        this.port = port;
        this.offeredPort = port;
        directory = Files.createTempDirectory("reactive-lock-kubernetes-");
        Files.writeString(tokenFile(), token);
        Files.writeString(directory.resolve("users.csv"), token + ",admin,admin,system:masters\n");
        Files.writeString(directory.resolve("signing.key"), newKey());
        List<String> command = List.of(
                "env",
                "-i", // hides the variables of a pod in which the tests may run
                EXECUTABLE.command(),
                "--etcd-servers=" + etcd.uri(),
                "--bind-address=" + HOST,
                "--advertise-address=" + HOST,
                "--secure-port=" + port,
                "--endpoint-reconciler-type=none",
                "--cert-dir=.",
                "--token-auth-file=users.csv",
                "--authorization-mode=RBAC",
                "--service-cluster-ip-range=10.0.0.0/24",
                "--service-account-issuer=" + url(),
                "--service-account-key-file=signing.key",
                "--service-account-signing-key-file=signing.key");
        process = new ServerProcess(port, directory, command, Map.of());
        process.awaitPort();
        process.await(this::trust); // the server writes its certificate after it has opened the port
        admin = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(trust())
                .build();
        process.await(this::requireReady);
    }

    /** {@return the reason why no server can start, or empty if one can} */
    public static Optional<String> missing() {
        return EXECUTABLE.missing().or(EmbeddedEtcd.EXECUTABLE::missing);
    }

    /** {@return the server shared by all tests of this JVM} The first call starts it, and it stops with the JVM. */
    public static synchronized KubernetesServer shared() {
        if (shared == null) {
            shared = start();
            String description = EXECUTABLE.command() + " at " + shared.url();
            if (ReplyDelay.isSet()) {
                shared.offeredPort = ReplyDelay.before(HOST, shared.port).port();
                description = ReplyDelay.describe(description);
            }
            System.out.println("Tests use " + description);
        }
        return shared;
    }

    /** {@return a new server that is ready} The caller closes it. */
    public static KubernetesServer start() {
        EmbeddedEtcd etcd = EmbeddedEtcd.start(1, List.of()).get(0);
        try {
            return Ports.tryUntilFree(port -> new KubernetesServer(etcd, port));
        } catch (RuntimeException e) {
            etcd.close();
            throw e;
        }
    }

    /**
     * Returns the path of another program of the server's distribution.
     *
     * @param name such as {@code kube-controller-manager}
     * @return the path beside the server's executable, whether or not the file exists
     */
    public static Path program(String name) {
        return Path.of(EXECUTABLE.command()).resolveSibling(name);
    }

    /** {@return the address, such as {@code https://127.0.0.1:6443}} */
    public String url() {
        return "https://" + HOST + ":" + offeredPort;
    }

    /** {@return the port on loopback} */
    public int port() {
        return offeredPort;
    }

    /** {@return the PEM file with the certificate that a client must trust} */
    public Path caFile() {
        return directory.resolve("apiserver.crt");
    }

    /** {@return the file with the bearer token of an administrator} */
    public Path tokenFile() {
        return directory.resolve("token");
    }

    /** {@return the name of a new, empty namespace} */
    public String newNamespace() {
        String name = "test-" + UUID.randomUUID();
        HttpResponse<String> reply = send("POST", "/api/v1/namespaces", "metadata: {name: " + name + "}");
        if (reply.statusCode() != 201) {
            throw new IllegalStateException("could not create a namespace: " + reply.body());
        }
        return name;
    }

    /**
     * Sends a request as the administrator.
     *
     * @param method the method of HTTP; {@code PATCH} merges
     * @param path the path and the query
     * @param body YAML or JSON, only JSON for {@code PATCH}, or empty
     * @return the response with any status, in JSON
     */
    public HttpResponse<String> send(String method, String path, String body) {
        try {
            return exchange(method, path, body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private HttpResponse<String> exchange(String method, String path, String body) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://" + HOST + ":" + port + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/yaml")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            return admin.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Kills the API server, starts it at the same address with the same data, and waits until it is ready. */
    public void restart() {
        process.restart();
        try {
            process.await(this::requireReady);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void requireReady() throws IOException {
        HttpResponse<String> reply = exchange("GET", "/readyz", "");
        if (reply.statusCode() != 200) {
            throw new IOException(reply.body());
        }
    }

    private SSLContext trust() throws IOException {
        try (InputStream content = Files.newInputStream(caFile())) {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(content)) {
                authorities.setCertificateEntry("authority-" + authorities.size(), certificate);
            }
            if (authorities.size() == 0) {
                throw new IOException("the certificate is not written yet");
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(authorities);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    /** Returns the key that signs the tokens of service accounts. */
    private static String newKey() throws IOException {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048);
            String key = Base64.getMimeEncoder()
                    .encodeToString(generator.generateKeyPair().getPrivate().getEncoded());
            return "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n";
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    /** Kills the API server and its etcd, and deletes their data. */
    @Override
    public void close() {
        try {
            process.close();
        } finally {
            etcd.close();
        }
    }
}
