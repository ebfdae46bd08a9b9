package io.reactivelock.operate.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockBackendContract;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An in-memory store in virtual time, and the requests that a browser sends to its page. */
abstract class PageScene {
    static final Duration LEASE_TIME = Duration.ofMinutes(10);
    static final PageViewer READER = PageViewer.readOnly();
    static final PageViewer OPERATOR = READER.revokingAs("m.keller");
    static final Map<String, String> JSON = Map.of("Content-Type", "application/json");

    /** A browser's numbers cannot hold higher tokens. */
    private static final long EXACT_IN_A_BROWSER = 1L << 53;

    final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    final InMemoryLockBackend backend = InMemoryLockBackend.create(time);
    final ObservedStore store = new ObservedStore(backend);
    LockPage page = LockPage.create(operations(), "memory");

    final LockOperations operations() {
        return LockOperations.create(store).scheduler(time);
    }

    final FencingToken hold(String name) {
        return hold(backend, name, Permits.LOCK);
    }

    static FencingToken hold(LockBackend backend, String name, Permits permits) {
        Holder holder = LockBackendContract.newHolder();
        AttemptResult result = backend.tryAcquire(
                        new AcquireCommand(name, holder, LEASE_TIME, EXACT_IN_A_BROWSER, 1, permits))
                .block();
        return new FencingToken(((AttemptResult.Granted) result).token(), holder, name);
    }

    final void enqueue(String name) {
        backend.enqueue(new AcquireCommand(name, LockBackendContract.newHolder(), LEASE_TIME, 0, 1), LEASE_TIME)
                .block();
    }

    final void seconds(int seconds) {
        time.advanceTimeBy(Duration.ofSeconds(seconds));
    }

    final Mono<PageReply> get(PageViewer viewer, String query, Map<String, String> headers) {
        return page.respond(new PageRequest("GET", query, headers::get, ""), viewer);
    }

    final Mono<PageReply> post(PageViewer viewer, String body, Map<String, String> headers) {
        return page.respond(new PageRequest("POST", "revoke=1", headers::get, body), viewer);
    }

    final PageReply read(PageViewer viewer, String view, String name) {
        return await(get(viewer, "view=" + view + "&name=" + URLEncoder.encode(name, StandardCharsets.UTF_8), JSON));
    }

    /** Returns the overview after a viewer has polled for some seconds. */
    final JsonNode overview(PageViewer viewer, int seconds) {
        for (int i = 0; i < seconds; i++) {
            await(get(viewer, "view=overview", JSON));
            seconds(1);
        }
        return json(await(get(viewer, "view=overview", JSON)));
    }

    /** Advances the time until the reply arrives, for at most a minute. */
    final PageReply await(Mono<PageReply> request) {
        CompletableFuture<PageReply> reply = request.toFuture();
        for (int i = 0; i < 6000 && !reply.isDone(); i++) {
            time.advanceTimeBy(Duration.ofMillis(10));
        }
        assertThat(reply).isCompleted();
        return reply.join();
    }

    static String revocation(String name, FencingToken token) {
        return JsonMapper.shared()
                .writeValueAsString(Map.of(
                        "name",
                        name,
                        "holder",
                        token.holder().toString(),
                        "token",
                        Long.toString(token.value()),
                        "reason",
                        "the job hangs"));
    }

    static JsonNode json(PageReply reply) {
        return JsonMapper.shared().readTree(reply.body());
    }

    /** Returns one member of each object in an array. */
    static List<String> each(JsonNode array, String member) {
        assertThat(array.isArray()).isTrue();
        return array.valueStream().map(entry -> entry.path(member).asString("")).toList();
    }
}
