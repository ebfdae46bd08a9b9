package io.reactivelock.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * The HTTP connections to one API server. Requests wait on threads of this class: the token is in a file, and the JDK
 * completes an asynchronous request in the common pool, where the application's work could delay a renewal.
 */
final class Connections {
    /** Far exceeds the requests of all lanes, so that slow subscribers delay no request. Threads start on demand. */
    private static final int THREADS = 1_000;

    private static final int IDLE_SECONDS = 60;

    private final Scheduler threads =
            Schedulers.newBoundedElastic(THREADS, Integer.MAX_VALUE, "reactive-lock-kubernetes", IDLE_SECONDS, true);
    private final String server;
    private final @Nullable SSLContext tls;
    private final Supplier<String> token;
    private final Duration timeout;
    private final Scheduler timer;
    private final AtomicReference<@Nullable HttpClient> client = new AtomicReference<>();

    /** @param token called for each request, because Kubernetes rotates it; empty for none */
    Connections(String server, @Nullable SSLContext tls, Supplier<String> token, Duration timeout, Scheduler timer) {
        this.server = server;
        this.tls = tls;
        this.token = token;
        this.timeout = timeout;
        this.timer = timer;
    }

    /** Emits the response with any status, or fails with a {@link LockBackendException}. */
    Mono<HttpResponse<String>> exchange(String lockName, String method, String path, @Nullable String body) {
        return Mono.<HttpResponse<String>>create(sink -> send(request(lockName, method, path, body), sink))
                .subscribeOn(threads)
                .timeout(timeout, timer)
                .onErrorMap(e -> !(e instanceof LockBackendException), e -> failure(lockName, method, e));
    }

    private HttpRequest request(String lockName, String method, String path, @Nullable String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server + path))
                .header("Accept", "application/json")
                .header("Content-Type", "application/json")
                .header("User-Agent", "reactive-lock")
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
        String bearer;
        try {
            bearer = token.get();
        } catch (IllegalArgumentException e) {
            throw new LockBackendException(lockName, Kind.PERMANENT, "there is no token: " + e.getMessage(), e);
        }
        // The JDK's own check would put the token into its message.
        if (!bearer.chars().allMatch(c -> c > ' ' && c <= '~')) {
            throw new LockBackendException(lockName, Kind.PERMANENT, "the token must be one word in ASCII", null);
        }
        return (bearer.isEmpty() ? request : request.header("Authorization", "Bearer " + bearer)).build();
    }

    private void send(HttpRequest request, MonoSink<HttpResponse<String>> reply) {
        try {
            reply.success(client().send(request, HttpResponse.BodyHandlers.ofString(UTF_8)));
        } catch (IOException e) {
            reply.error(e);
        } catch (InterruptedException e) {
            // Only the timeout interrupts, and it has reported the failure.
            Thread.currentThread().interrupt();
        }
    }

    /** Uses HTTP/1.1, because the JDK fails requests beyond the server's limit of streams on HTTP/2. */
    synchronized HttpClient client() {
        HttpClient current = client.get();
        if (current == null) {
            HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
            current = (tls == null ? builder : builder.sslContext(tls)).build();
            client.set(current);
        }
        return current;
    }

    private LockBackendException failure(String lockName, String method, Throwable failure) {
        if (causes(failure).anyMatch(CertificateException.class::isInstance)) {
            return new LockBackendException(
                    lockName,
                    Kind.PERMANENT,
                    "the certificate of " + server + " is not trusted; set caFile to the authority of the cluster",
                    failure);
        }
        String reason = threads.isDisposed() ? "the backend is closed" : failure.toString();
        if (failure instanceof TimeoutException) {
            reason = "silent for " + Texts.duration(timeout);
            shutDownClient(); // its other connections are probably silent too
        }
        boolean unsent = failure instanceof ConnectException || failure instanceof SSLHandshakeException;
        Kind kind = unsent || method.equals("GET") ? Kind.TRANSIENT : Kind.UNKNOWN;
        return new LockBackendException(
                lockName,
                kind,
                "no reply from " + server + ": " + reason
                        + (threads.isDisposed() ? "" : "; check the server and the network"),
                failure);
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }

    void close() {
        // No interrupt, because the caller may run on one of the threads.
        threads.disposeGracefully().doOnSuccess(_ -> shutDownClient()).subscribe();
    }

    /** Closes the idle connections, and each other one after its reply. A later request gets a new client. */
    private void shutDownClient() {
        HttpClient last = client.getAndSet(null);
        if (last != null) {
            last.shutdown();
        }
    }
}
