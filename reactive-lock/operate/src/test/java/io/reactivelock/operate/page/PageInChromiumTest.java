package io.reactivelock.operate.page;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.ChromeDriverExtension;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

@Tag("nightly")
@ExtendWith(ChromeDriverExtension.class)
@DisplayName("The page in Chromium, on Redis and the PostgreSQL guard")
class PageInChromiumTest {
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final Duration LEASE_TIME = Duration.ofMinutes(30);
    private static final String NAMES = "#rows td:first-child";

    private static Browser browser;
    private static Database database;

    private final String prefix = "page-" + UUID.randomUUID();
    private final Deque<Runnable> cleanUp = new ArrayDeque<>();
    private final Application billing = application("billing", "web-4");
    private final Application orders = application("orders", "web-7");

    @BeforeAll
    static void start() {
        database = Database.create(PostgresServer.shared());
        browser = new Browser();
    }

    @AfterAll
    static void stop() {
        browser.close();
    }

    @AfterEach
    void consoleIsClean() {
        browser.leave();
        cleanUp.forEach(Runnable::run);
        assertThat(browser.complaints()).isEmpty();
    }

    @Test
    @DisplayName("finds a lock by keyboard, and shows it changing hands")
    void findsALockByKeyboardAndShowsItsHandOff() throws IOException {
        billing.hold("invoice:1");
        Lease first = billing.hold("order:42");
        CompletableFuture<Lease> second = orders.await("order:42");
        browser.open(serve(operations()).uri());
        browser.awaitText("#live", "Live");
        eventually(() -> assertThat(browser.texts(".figure b")).startsWith("2", "1"));

        browser.press("/ord");
        browser.awaitText("#progress", "1 found");
        assertThat(browser.texts(NAMES)).containsExactly("order:42");
        browser.press(Browser.DOWN + Browser.ENTER);
        browser.awaitText("#detail", "billing on web-4", "1 waiting", "orders on web-7");

        first.release().block(PATIENCE);
        Lease next = second.join();
        browser.awaitText(
                "#detail",
                "orders on web-7",
                "No waiter in the queue",
                next.backendHolder().toString());
        browser.awaitText("#rows", "orders");

        browser.press(Browser.ESCAPE + Browser.ESCAPE);
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("invoice:1", "order:42"));
    }

    @Test
    @DisplayName("O5: frees a lock, and shows that the old holder's write is refused")
    void freesAFencedLockAndShowsTheRefusedWrite() throws IOException {
        String name = "invoice:" + UUID.randomUUID();
        Lease stuck = billing.hold(name);
        billing.guard().advance(name, stuck.token()).block(PATIENCE);
        assertThat(billing.write(stuck).block(PATIENCE)).isEqualTo("written");
        CompletableFuture<Lease> successor = orders.await(name);
        browser.open(serve(operations()).uri());
        browser.click("#rows tr");
        browser.awaitText("#detail", "billing on web-4", "orders on web-7");
        assertThat(browser.script("return location.href").asString()).doesNotContain("key");

        browser.click("[data-free]");
        browser.awaitText("#free-plan", "refuses every further guarded write of billing on web-4", "orders on web-7");
        assertThat(browser.texts("#free-confirm:disabled")).hasSize(1);
        browser.press("the job hangs");
        browser.click("[value=now]");
        browser.awaitText("#free-plan .warn", "other work of this holder can overlap");
        browser.screenshot("asking");
        browser.click("#free-confirm");
        browser.awaitText("#free", "rejects all tokens", "The lock is released.", "Done.");
        browser.screenshot("freed");

        assertThat(successor).succeedsWithin(PATIENCE);
        // The successor has not advanced the fence, so only the revocation can refuse this write.
        assertThatThrownBy(() -> billing.write(stuck).block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        browser.click("#free-close");
        browser.awaitText("#events", "Revoked", "m.keller", "the job hangs", "Write refused", "billing on web-4");
        browser.awaitText("#detail", "orders on web-7", "tokens up to this one are refused");
    }

    @Test
    @DisplayName("O6: shows the wait for the lease as progress, and frees permits")
    void showsTheWaitForTheLeaseAsProgress() throws IOException {
        billing.hold("report:1");
        billing.locks()
                .acquire(LockRequest.of("exports").permits(2, 5).leaseTime(LEASE_TIME))
                .block(PATIENCE);
        browser.open(serve(operations()).uri());
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("report:1", "exports"));
        browser.click("#rows tr:last-child");
        browser.awaitText("#detail", "2 of 5 permits taken by 1 holder");
        browser.click("[data-free]");
        browser.awaitText("#free-plan", "Permits have no fence");
        browser.press("stuck");
        browser.click("#free-confirm");
        browser.awaitText("#free", "until the lease would have ended", "The lease ends within");
        assertThat(browser.texts("#free .stop")).isEmpty();
        browser.screenshot("waiting");

        // Ending the grant stands for the end of the lease, which no test can wait for on a slow machine.
        LockBackend permits = backend(RedisServer.shared().uri()).permits().orElseThrow();
        permits.directory()
                .orElseThrow()
                .inspect("exports")
                .flatMap(lock -> permits.directory()
                        .orElseThrow()
                        .release("exports", lock.holds().get(0)))
                .block(PATIENCE);
        browser.awaitText("#free-result", "Done.");
    }

    @Test
    @DisplayName("finds parts of names and applications, and has the command's choices")
    void findsPartsOfNamesAndOffersTheCommandsChoices() throws IOException {
        billing.hold("order:1");
        String name = "invoice:Monthly-" + UUID.randomUUID();
        Lease job = application("rlock backup", "db-1").hold(name);
        billing.guard().advance(name, job.token()).block(PATIENCE);
        browser.open(serve(operations()).uri());
        browser.awaitText("#rows", "billing", "rlock backup");

        browser.press("/bill");
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("order:1"));
        browser.press(Browser.ESCAPE + "monthly");
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly(name));

        browser.click("#rows tr");
        browser.click("[data-free]");
        browser.awaitText("#free-plan", "Nothing is handed on until the lease would have ended");
        browser.press("stuck");
        browser.screenshot("choices");
        browser.click("[value=now]");
        browser.awaitText("#free-plan .warn", "can overlap");
        browser.click("#free-confirm");
        browser.awaitText("#free", "The lock is released.");
    }

    @Test
    @DisplayName("O3: does not offer to free a lock that has changed hands during the question")
    void withdrawsTheOfferAfterAHandOff() throws IOException {
        Lease first = billing.hold("order:7");
        orders.enqueue("order:7");
        browser.open(serve(operations()).uri());
        browser.click("#rows tr");
        browser.awaitText("#detail", "orders on web-7");
        browser.click("[data-free]");
        browser.awaitText("#free-plan", "This name has no fence");
        browser.press("stuck");
        assertThat(browser.texts("#free-confirm:enabled")).hasSize(1);

        first.release().block(PATIENCE);
        browser.awaitText("#free-result", "This grant has ended meanwhile");
        assertThat(browser.texts("#free-confirm:disabled")).hasSize(1);
    }

    @Test
    @DisplayName("keeps names as text, and shows their invisible characters")
    void neverTreatsANameAsMarkup() throws IOException {
        String markup = "<img src=x onerror=document.title='run'>&a=#+%";
        application("<b>app</b>", "<i>host</i>").hold(markup);
        billing.hold("report:\u202Etxt.exe\u00A0 ");
        browser.open(serve(operations()).uri());
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly(markup, "report:U+202Etxt.exeU+00A0space"));
        browser.click("#rows tr");
        browser.click("[data-free]");
        browser.awaitText("#free", markup, "<b>app</b> on <i>host</i>");
        assertThat(browser.script("return document.querySelectorAll('img, i').length + document.title")
                        .asString())
                .isEqualTo("0Locks");
    }

    @Test
    @DisplayName("has no button if it is read-only, and its POST is refused")
    void refusesRevocationsIfReadOnly() throws IOException {
        Lease lease = billing.hold("order:1");
        LockPageServer server = LockPageServer.start(LockPage.create(operations(), "Redis"), LOOPBACK, List.of());
        cleanUp.push(server::close);
        browser.open(server.uri());
        browser.click("#rows tr");
        browser.awaitText("#detail", "billing on web-4", "This page is read-only.");
        assertThat(browser.texts("[data-free]")).isEmpty();

        Map<String, String> fields = Map.of(
                "name",
                "order:1",
                "holder",
                lease.backendHolder().toString(),
                "token",
                browser.script("return chosen.reply.lock.holds[0].token").asString(),
                "reason",
                "stuck");
        assertThat(browser.script("return post(arguments[0]).then(reply => reply.status)", fields)
                        .asInt())
                .isEqualTo(403);
        assertThat(browser.complaints()).singleElement().asString().contains("403");
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("moves no row under the pointer")
    void movesNoRowUnderThePointer() throws IOException {
        Lease oldest = billing.hold("a");
        billing.hold("b");
        billing.hold("c");
        browser.open(serve(operations()).uri());
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("a", "b", "c"));
        browser.pointAt("#rows tr");
        oldest.release().block(PATIENCE);
        orders.enqueue("c");
        browser.awaitText("#rows tr:first-child", "Left this list");
        browser.awaitText("#rows tr:last-child td:last-child", "1");
        assertThat(browser.texts(NAMES)).containsExactly("a", "b", "c");

        browser.pointAt("h1");
        eventually(() -> assertThat(browser.texts(NAMES)).containsExactly("c", "b"));
    }

    @Test
    @DisplayName("fits a phone, and follows dark mode")
    void fitsAPhoneAndFollowsDarkMode() throws IOException {
        billing.hold("customer:" + "8f3a-".repeat(90));
        browser.open(serve(operations()).uri());
        String background = "return getComputedStyle(document.body).backgroundColor";
        assertThat(browser.script(background).asString()).isEqualTo("rgb(245, 246, 248)");
        browser.colours("dark");
        assertThat(browser.script(background).asString()).isEqualTo("rgb(15, 18, 23)");

        browser.screen(360, 740, true);
        browser.click("#rows tr");
        browser.click("[data-free]");
        browser.screenshot("phone");
        for (String part : List.of("html", "#scroller", "#detail", "#free")) {
            assertThat(browser.script("return document.querySelector(arguments[0]).scrollWidth", part)
                            .asInt())
                    .as(part)
                    .isBetween(300, 360);
        }
    }

    @Test
    @DisplayName("shows a failing store as a failure, and recovers")
    void showsAFailingStoreAndRecovers() throws IOException {
        billing.hold("order:1");
        TcpProxy proxy =
                TcpProxy.to(RedisServer.shared().host(), RedisServer.shared().port());
        cleanUp.push(proxy::close);
        proxy.refuse();
        browser.open(serve(LockOperations.create(backend("redis://" + proxy.host() + ":" + proxy.port())))
                .uri());
        browser.awaitText("#problems", "The locks cannot be listed.");
        browser.awaitText("#empty", "not known");
        assertThat(browser.texts(".figure b")).startsWith("–", "–");
        browser.screenshot("failing");

        proxy.heal();
        browser.awaitText("#rows", "order:1");
        eventually(() -> assertThat(browser.text("#problems")).isEmpty());
    }

    @Test
    @DisplayName("offers look-up without a list, and says when the server is gone")
    void fallsBackToLookUp() throws IOException {
        billing.hold("order:1");
        ObservedStore store = new ObservedStore(backend(RedisServer.shared().uri()));
        store.canList = false;
        LockPageServer server = serve(LockOperations.create(store));
        browser.open(server.uri());
        browser.awaitText("#live", "Live");
        browser.awaitText("#empty", "cannot list");
        browser.press("/order:1");
        browser.awaitText("#rows", "order:1", "billing");

        server.close();
        browser.awaitText("#problems", "The page is not live.");
        browser.leave();
        assertThat(browser.complaints()).isNotEmpty().allMatch(line -> line.contains("net::ERR_"));
    }

    private LockOperations operations() {
        return LockOperations.create(backend(RedisServer.shared().uri()))
                .guard(R2dbcFencingGuard.create(database.factory()));
    }

    private LockPageServer serve(LockOperations operations) throws IOException {
        LockPageServer server =
                LockPageServer.startRevoking(LockPage.create(operations, "Redis"), LOOPBACK, "m.keller", List.of());
        cleanUp.push(server::close);
        return server;
    }

    private LockBackend backend(String uri) {
        LockBackend backend = RedisLockBackend.create(uri).keyPrefix(prefix);
        cleanUp.push(() -> backend.close().block(PATIENCE));
        return backend;
    }

    private Application application(String name, String host) {
        LockBackend backend = backend(RedisServer.shared().uri());
        LockReporter reporter = LockReporter.create(backend, new ClientInfo(name, host, 4021));
        LockClient locks =
                LockClient.create(backend, LockClientOptions.defaults().observer(reporter));
        cleanUp.push(() -> locks.close().block(PATIENCE));
        FencingGuardOptions options = FencingGuardOptions.defaults().observer(reporter);
        return new Application(locks, R2dbcFencingGuard.create(database.factory(), options));
    }

    /** This client's leases outlast the test, so that it never notices a revocation. */
    private record Application(LockClient locks, R2dbcFencingGuard guard) {
        CompletableFuture<Lease> await(String name) {
            return locks.acquire(LockRequest.of(name).leaseTime(LEASE_TIME).waitTime(LEASE_TIME))
                    .toFuture();
        }

        /** Waits in the store's queue until the client closes. */
        void enqueue(String name) {
            locks.acquire(LockRequest.of(name).leaseTime(LEASE_TIME).waitTime(LEASE_TIME))
                    .onErrorComplete(LockClientDisposedException.class)
                    .subscribe();
        }

        Lease hold(String name) {
            return await(name).join();
        }

        Mono<String> write(Lease lease) {
            return guard.write(lease.name(), lease.token(), connection -> Mono.just("written"));
        }
    }
}
