package io.reactivelock.operate.page;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.reactivelock.Permits;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.ChromeDriverExtension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

@Tag("nightly")
@ExtendWith(ChromeDriverExtension.class)
@DisplayName("The page in Chromium, under a path of a host that drops the security headers")
class HostedPageTest {
    private static final String NAMES = "#rows td:first-child";

    private static Browser browser;

    private final InMemoryLockBackend backend = InMemoryLockBackend.create();
    private final ObservedStore store = new ObservedStore(backend);
    private final LockPage page = LockPage.create(LockOperations.create(store).timeout(PATIENCE), "memory");
    private final List<String> csrfTokens = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile PageViewer viewer = PageScene.OPERATOR;
    private HttpServer host;
    private URI address;

    @BeforeAll
    static void startBrowser() {
        browser = new Browser();
    }

    @AfterAll
    static void stopBrowser() {
        browser.close();
    }

    @BeforeEach
    void startHost() throws IOException {
        host = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        host.createContext("/ops/locks", this::handle);
        host.createContext(
                "/framing",
                http -> send(http, 200, "text/html", "<link rel=icon href=data:,><iframe src=/ops/locks></iframe>"));
        host.setExecutor(threads);
        host.start();
        address = URI.create("http://127.0.0.1:" + host.getAddress().getPort() + "/ops/locks");
    }

    @AfterEach
    void consoleIsClean() {
        browser.leave();
        host.stop(0);
        threads.shutdownNow();
        assertThat(browser.complaints()).isEmpty();
    }

    @Test
    @DisplayName("opens the lock of a link, shows its token exactly, and sends the host's CSRF token")
    void opensALinkedLockAndSendsTheCsrfToken() {
        viewer = viewer.csrf("X-CSRF-TOKEN", "a<b>&\"c");
        long token = PageScene.hold(backend, "job:a b", Permits.LOCK).value();
        browser.open(URI.create(address + "#lock=job%3Aa+b"));
        browser.awaitText("#detail", Long.toString(token));
        browser.click("[data-free]");
        browser.press("stuck");
        browser.click("#free-confirm");
        browser.awaitText("#free", "The holder has lost the lock.");
        assertThat(csrfTokens).containsExactly("a<b>&\"c");
    }

    @Test
    @DisplayName("offers neither search nor button for masked names")
    void offersNoSearchOrButtonForMaskedNames() {
        viewer = viewer.masked();
        PageScene.hold(backend, "secret:1", Permits.LOCK);
        long token = PageScene.hold(backend, "secret:2", Permits.LOCK).value();
        browser.open(address);
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("******", "******"));
        browser.click("#rows tr:last-child");
        browser.awaitText("#detail", Long.toString(token), "cannot be looked up or freed");
        assertThat(browser.texts("[data-free], #find:enabled")).isEmpty();
        assertThat(browser.text("body")).doesNotContain("secret");
    }

    @Test
    @DisplayName("continues a long search to its end, and stops one on request")
    void continuesALongSearchUntilItIsStopped() {
        for (int i = 1000; i < 1300; i++) {
            backend.release(
                            "a" + i,
                            PageScene.hold(backend, "a" + i, Permits.LOCK).holder())
                    .block();
        }
        PageScene.hold(backend, "az", Permits.LOCK);
        store.before = Mono.delay(Duration.ofMillis(500));
        browser.open(address);
        browser.awaitText("#live", "Live");
        browser.press("/a");
        eventually(() -> assertThat(browser.text("#progress")).isEqualTo("1 found"));
        assertThat(browser.texts(NAMES)).containsExactly("az");

        store.before = Mono.never();
        browser.press("1");
        browser.click("#stop");
        browser.awaitText("#empty", "The search stopped before its end.");
    }

    @Test
    @DisplayName("stays blank inside a frame")
    void staysBlankInsideAFrame() {
        browser.open(address.resolve("/framing"));
        assertThat(browser.script("return frames[0].document.getElementById('page').hidden")
                        .asBoolean())
                .isTrue();
    }

    private void handle(HttpExchange http) throws IOException {
        if (http.getRequestMethod().equals("POST")) {
            csrfTokens.add(http.getRequestHeaders().getFirst("X-CSRF-TOKEN"));
        }
        PageRequest request = new PageRequest(
                http.getRequestMethod(),
                http.getRequestURI().getRawQuery(),
                http.getRequestHeaders()::getFirst,
                new String(http.getRequestBody().readAllBytes(), UTF_8));
        PageReply reply = page.respond(request, viewer).block();
        send(http, reply.status(), reply.headers().get("Content-Type"), reply.body());
    }

    private static void send(HttpExchange http, int status, String type, String body) throws IOException {
        try (http) {
            http.getResponseHeaders().set("Content-Type", type);
            http.sendResponseHeaders(status, 0);
            http.getResponseBody().write(body.getBytes(UTF_8));
        }
    }
}
