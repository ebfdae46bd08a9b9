package io.reactivelock.operate.page;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Permits;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.publisher.PublisherProbe;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The page's server")
class LockPageServerTest {
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final InMemoryLockBackend backend = InMemoryLockBackend.create();
    private final FencingToken grant = PageScene.hold(backend, "job", Permits.LOCK);
    private final LockPage page = LockPage.create(LockOperations.create(backend), "memory");
    private final List<Socket> sockets = new ArrayList<>();
    private LockPageServer server;

    @AfterEach
    void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    @DisplayName("is read-only unless it was started for revoking")
    void isReadOnlyByDefault() throws IOException {
        server = LockPageServer.start(page, LOOPBACK, List.of());
        assertThat(InetAddress.getByName(server.uri().getHost()).isLoopbackAddress())
                .isTrue();
        assertThat(server.uri()).hasNoFragment();
        assertThat(status(send("GET / HTTP/1.1\r\nHost: " + server.uri().getAuthority() + "\r\n\r\n")))
                .isEqualTo(200);
        assertThat(post("", PageScene.revocation("job", grant))).isEqualTo(403);
    }

    @Test
    @DisplayName("revokes only with its own key")
    void revokesOnlyWithItsOwnKey() throws IOException {
        server = LockPageServer.startRevoking(page, LOOPBACK, "m.keller", List.of());
        String body = PageScene.revocation("job", grant);
        try (LockPageServer other = LockPageServer.startRevoking(page, LOOPBACK, "m.keller", List.of())) {
            assertThat(post(key(other), body)).isEqualTo(403);
        }
        assertThat(post("", body)).isEqualTo(403);
        assertThat(post(key(server).substring(0, 31), body)).isEqualTo(403);
        assertThat(backend.heldBy("job")).hasValue(grant.holder());

        assertThat(post(key(server), body)).isEqualTo(202);
    }

    @Test
    @DisplayName("refuses foreign host names, other paths and large bodies")
    void refusesForeignHostsOtherPathsAndLargeBodies() throws IOException {
        server = LockPageServer.startRevoking(page, LOOPBACK, "m.keller", List.of());
        for (String host : List.of("other.example", "localhost.other.example", "127.0.0.1.other.example:80", "")) {
            assertThat(status(send("GET /?view=overview HTTP/1.1\r\nHost: " + host + "\r\n\r\n")))
                    .as(host)
                    .isEqualTo(403);
        }
        assertThat(status(send("GET /other HTTP/1.1\r\nHost: [::1]:80\r\n\r\n")))
                .isEqualTo(404);
        assertThat(status(send("HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n"))).isEqualTo(405);
        assertThat(post(key(server), " ".repeat(PageRequest.MAX_BODY_BYTES + 1)))
                .isEqualTo(413);
    }

    @Test
    @DisplayName("answers to the name of a proxy that was added, and tells others the remedy")
    void answersToAnAddedProxyName() throws IOException {
        server = LockPageServer.start(page, LOOPBACK, List.of("locks.example"));

        assertThat(status(send("GET / HTTP/1.1\r\nHost: Locks.example:443\r\n\r\n")))
                .isEqualTo(200);
        Socket other = send("GET / HTTP/1.1\r\nHost: locks-example\r\nConnection: close\r\n\r\n");
        assertThat(other.getInputStream()).asString(StandardCharsets.UTF_8).contains(" 403 ", "--allow-host NAME");
    }

    @Test
    @DisplayName("drops a client that stalls in its request")
    void dropsAStalledClient() throws IOException {
        server = new LockPageServer(page, LOOPBACK, null, List.of(), Duration.ofMillis(100));
        Socket stalled = send("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n");
        assertThat(stalled.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    @DisplayName("ends its connections and threads when it closes")
    void endsItsConnectionsAndThreadsOnClose() throws IOException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        server = LockPageServer.start(page, LOOPBACK, List.of());
        Socket idle = send("GET /?view=overview HTTP/1.1\r\nHost: localhost\r\n\r\n");
        assertThat(status(idle)).isEqualTo(200);
        assertThat(threadsSince(before)).contains("HTTP-Dispatcher");

        server.close();

        assertThat(new String(idle.getInputStream().readAllBytes(), UTF_8)).doesNotContain("error");
        eventually(() -> assertThat(threadsSince(before)).isEmpty());
    }

    @Test
    @DisplayName("cancels a running look-up when it closes")
    void cancelsALookUpOnClose() throws IOException {
        PublisherProbe<FencingToken> fence = PublisherProbe.of(Mono.never());
        FencingGuard silent = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.error(new AssertionError("a look-up advances no fence"));
            }

            @Override
            public Mono<FencingToken> highestToken(String resource) {
                return fence.mono();
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        LockOperations timeless = LockOperations.create(backend).guard(silent).scheduler(VirtualTimeScheduler.create());
        server = new LockPageServer(LockPage.create(timeless, "memory"), LOOPBACK, null, List.of(), Duration.ofDays(1));
        send("GET /?view=lock&name=job HTTP/1.1\r\nHost: localhost\r\n\r\n");
        eventually(fence::assertWasSubscribed);

        server.close();

        eventually(fence::assertWasCancelled);
    }

    /** Returns the new dispatcher and timers of the JDK's server. */
    private static Stream<String> threadsSince(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread))
                .map(Thread::getName)
                .filter(name -> name.matches("HTTP-Dispatcher|server-timer.?|.*-timeout-task"));
    }

    private static String key(LockPageServer server) {
        return server.uri().getFragment().substring("key=".length());
    }

    private int post(String key, String body) {
        return status(send("POST /?revoke=1 HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + LockPageServer.KEY_HEADER + ": " + key + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body));
    }

    private Socket send(String request) {
        try {
            Socket socket = new Socket(LOOPBACK.getAddress(), server.uri().getPort());
            sockets.add(socket);
            socket.setSoTimeout((int) PATIENCE.toMillis());
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int status(Socket socket) {
        try {
            String line = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
            return Integer.parseInt(line.split(" ", -1)[1]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
