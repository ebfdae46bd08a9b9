package io.reactivelock.operate.page;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import io.netty.util.ResourceLeakDetector;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.publisher.Flux;
import tools.jackson.databind.JsonNode;

/**
 * Asserts sizes and counts with 50,000 locks, or a million with {@code -Dreactivelock.long=true}. It only prints the
 * times, because they depend on the machine.
 */
@Tag("nightly")
@Isolated("turns the detection of buffer leaks off")
@DisplayName("The page with a huge store in Redis")
class MillionLocksTest {
    private static final int LOCKS = Boolean.getBoolean("reactivelock.long") ? 1_000_000 : 50_000;
    private static final int COPIES_PER_CALL = 50_000;
    private static final Duration LEASE_TIME = Duration.ofDays(1);
    private static final String COPY = """
            local value, ttl = redis.call('GET', KEYS[1]), redis.call('PTTL', KEYS[1])
            for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
              redis.call('SET', (string.gsub(KEYS[1], 'original', 'group' .. i % 1000 .. ':' .. i)), value, 'PX', ttl)
            end
            return 0""";

    private final LongSummaryStatistics bytes = new LongSummaryStatistics();
    private ObservedStore store;
    private LockPage page;
    private ResourceLeakDetector.Level leakDetection;

    /** The detector records a stack trace for each buffer, which would take most of the measured time. */
    @BeforeEach
    void stopLeakDetection() {
        leakDetection = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(leakDetection);
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    @DisplayName("shows rows at once, sends small updates, and finds the only awaited lock")
    void staysSmallAndFindsTheAwaitedLockInAHugeStore() {
        try (RedisServer redis = RedisServer.start();
                RedisClient client = RedisClient.create(redis.uri())) {
            LockBackend backend = RedisLockBackend.create(redis.uri());
            try {
                fill(backend, client.connect().sync());
                store = new ObservedStore(backend);
                page = LockPage.create(LockOperations.create(store).timeout(PATIENCE), "Redis");
                watchOnePass();
                lookUpAndSearch();
            } finally {
                backend.close().block(PATIENCE);
            }
        }
    }

    /** Copies a real lock inside the server, which is much faster than acquires. */
    private static void fill(LockBackend backend, RedisCommands<String, String> redis) {
        backend.tryAcquire(command("original")).block(PATIENCE);
        String[] original = {redis.keys("*original*").get(0)};
        for (int from = 1; from < LOCKS; from += COPIES_PER_CALL) {
            int to = Math.min(from + COPIES_PER_CALL, LOCKS) - 1;
            redis.eval(COPY, ScriptOutputType.INTEGER, original, Integer.toString(from), Integer.toString(to));
        }
        backend.waitQueue()
                .orElseThrow()
                .enqueue(command("group711:4711"), LEASE_TIME)
                .block(PATIENCE);
    }

    private void watchOnePass() {
        long start = System.nanoTime();
        JsonNode first = updates().filter(update -> update.has("rows")).blockFirst(PATIENCE);
        report("first rows", start, store.steps + " steps and " + store.inspections + " look-ups so far");
        assertThat(first.get("rows")).hasSize(Ranking.ROWS);
        assertThat(first.at("/figures/held").asInt()).isLessThan(LOCKS);

        JsonNode counted = updates()
                .distinctUntilChanged(update -> update.at("/figures/held").asInt() + "," + isCounted(update))
                .timeout(PATIENCE)
                .filter(MillionLocksTest::isCounted)
                .blockFirst();
        report("whole pass", start, store.steps + " steps");
        assertThat(counted.at("/figures/held").asInt()).isEqualTo(LOCKS);

        updates()
                .filter(update -> update.at("/rows/0/name").asString().equals("group711:4711"))
                .blockFirst(PATIENCE);
        System.out.println("bytes per update: " + bytes);
        assertThat(bytes.getMax()).isLessThan(10_000);
    }

    private void lookUpAndSearch() {
        long start = System.nanoTime();
        assertThat(read("view=lock&name=group711:4711").at("/lock/waiting").asInt())
                .isEqualTo(1);
        report("look-up", start, "1 request");

        start = System.nanoTime();
        assertThat(read("view=find&name=group").get("rows")).hasSize(Lookups.MAX_ROWS);
        report("search for a common prefix", start, "1 request");

        start = System.nanoTime();
        int requests = 0;
        int found = 0;
        for (String cursor = ""; cursor != null; requests++) {
            JsonNode step = read("view=find&name=origin" + cursor);
            found += step.get("rows").size();
            cursor = step.has("cursor") ? "&cursor=" + step.get("cursor").asString() : null;
        }
        report("search to the end, for a rare prefix", start, requests + " requests");
        assertThat(found).isEqualTo(1);
    }

    private static boolean isCounted(JsonNode update) {
        return update.get("figures").has("endedAgo");
    }

    private Flux<JsonNode> updates() {
        PageRequest request = new PageRequest("GET", "view=overview", name -> null, "");
        return page.respond(request, PageViewer.readOnly())
                .delaySubscription(Duration.ofMillis(200))
                .repeat()
                .doOnNext(reply -> bytes.accept(reply.body().length()))
                .map(PageScene::json)
                .doOnNext(update -> assertThat(update.get("problems")).isEmpty());
    }

    private JsonNode read(String query) {
        PageRequest request = new PageRequest("GET", query, name -> null, "");
        return PageScene.json(Objects.requireNonNull(
                page.respond(request, PageViewer.readOnly()).block(PATIENCE)));
    }

    private static AcquireCommand command(String name) {
        return new AcquireCommand(name, LockBackendContract.newHolder(), LEASE_TIME, 0, 1);
    }

    private static void report(String what, long start, String requests) {
        System.out.printf("%s: %d ms, %s%n", what, (System.nanoTime() - start) / 1_000_000, requests);
    }
}
