package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.RedisServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Compares the keys that each script call declares with the keys that MONITOR shows it to use. */
@Tag("full")
class RedisDeclaredKeysTest {
    private static final Pattern WORD = Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"");
    private static final Duration LONG = Duration.ofMinutes(10);

    @ParameterizedTest
    @ValueSource(strings = {"noeviction", "volatile-lru"})
    @DisplayName("locks, heartbeats, permits, notes, the directory and the bridge touch declared keys only")
    void scriptsTouchOnlyDeclaredKeys(String policy) throws IOException {
        try (RedisServer server = RedisServer.start("maxmemory-policy " + policy);
                RedisFixture fixture = new RedisFixture(server)) {
            assertThat(usedKeys(server, fixture))
                    .contains(
                            fixture.waitersKey("a"),
                            fixture.lockKey("b") + ":permits:waiters",
                            "old:{c}:waiters",
                            fixture.prefix + ":watched",
                            fixture.prefix + ":wake:clients");
        }
    }

    @Test
    @DisplayName("shards behind one address: the first CROSSSLOT is handled and remembered")
    void handlesAndRemembersACrossSlotError() throws IOException {
        try (RedisServer server = RedisServer.start("cluster-enabled yes");
                RedisFixture fixture = new RedisFixture(server)) {
            fixture.redis().clusterAddSlots(IntStream.range(0, 16_384).toArray());
            waitUntil(
                    "the slots are served", () -> fixture.redis().clusterInfo().contains("cluster_state:ok"));
            List<Renewal> leases = IntStream.range(0, 20)
                    .mapToObj(i -> renewal("n" + i, holder()))
                    .toList();

            assertThat(get(Flux.fromIterable(leases)
                            .flatMap(lease -> fixture.backend.tryAcquire(command(lease.name(), lease.holder())))
                            .collectList()))
                    .hasSize(20)
                    .hasOnlyElementsOfType(AttemptResult.Granted.class);
            RedisLockBackend uninformed = fixture.otherBackend();
            assertRenews(uninformed, leases);

            fixture.redis().configResetstat();
            assertRenews(uninformed, leases);
            assertRenews(fixture.backend, leases);
            assertThat(usedKeys(server, fixture))
                    .contains(fixture.waitersKey("a"))
                    .doesNotContain(fixture.prefix + ":watched");
            assertThat(fixture.redis().info("errorstats")).doesNotContain("CROSSSLOT");

            get(fixture.backend.tryAcquire(new AcquireCommand("held", holder(), LONG, 0, 1)));
            assertThat(get(fixture.backend.enqueue(command("held", holder()), LONG)))
                    .as("heartbeats cannot watch the lock, so the waiter asks again soon")
                    .isInstanceOfSatisfying(
                            AttemptResult.Queued.class,
                            queued -> assertThat(queued.checkAfter()).isEqualTo(Duration.ofSeconds(1)));
            uninformed.close().block(PATIENCE);
        }
    }

    private static void assertRenews(LockBackend backend, List<Renewal> leases) {
        assertThat(get(backend.renew(leases).collectList()))
                .hasSameSizeAs(leases)
                .hasOnlyElementsOfType(RenewalResult.Renewed.class);
    }

    private static Set<String> usedKeys(RedisServer server, RedisFixture fixture) throws IOException {
        try (Socket monitor = new Socket(server.host(), server.port())) {
            monitor.setSoTimeout((int) PATIENCE.toMillis());
            monitor.getOutputStream().write("MONITOR\r\n".getBytes(US_ASCII));
            BufferedReader lines = new BufferedReader(new InputStreamReader(monitor.getInputStream(), US_ASCII));
            assertThat(lines.readLine()).isEqualTo("+OK");
            contend(fixture, fixture.backend, "a", Permits.LOCK);
            contend(fixture, fixture.backend.permits().orElseThrow(), "b", new Permits(2, 2));
            contend(fixture, fixture.backend.legacyKeyPrefix("old"), "c", Permits.LOCK);
            get(fixture.backend.notes().orElseThrow().write("a", 1, "text", LONG));
            fixture.redis().echo("the end");
            return compare(lines.lines()
                    .takeWhile(line -> !line.endsWith("\"the end\""))
                    .toList());
        }
    }

    private static void contend(RedisFixture fixture, LockBackend backend, String name, Permits permits) {
        var queue = backend.waitQueue().orElseThrow();
        List<Holder> holders = Stream.generate(Grants::holder).limit(5).toList();
        Flux.fromIterable(holders)
                .flatMap(holder -> queue.enqueue(new AcquireCommand(name, holder, LONG, 0, 1, permits), LONG))
                .blockLast(PATIENCE);
        backend.ping().then(queue.leave(name, holders.get(4))).block(PATIENCE);
        assertRenews(backend, List.of(renewal(name, holders.get(0))));
        assertThat(get(backend.release(name, holders.get(0)))).isTrue();
        LockDirectory directory = backend.directory().orElseThrow();
        assertThat(pass(backend, name)).contains(name);
        ListedHold hold = hold(directory, name);
        assertThat(get(directory.revoke(name, hold))).isTrue();
        directory.release(name, hold).block(PATIENCE);
        queue.heartbeat().ifPresent(heartbeat -> {
            fixture.expire(name);
            fixture.fallSilent(fixture.backend, name);
            fixture.redis().zadd(fixture.prefix + ":watched", 1.0, fixture.lockKey(name));
            heartbeat.block(PATIENCE);
        });
    }

    private static Set<String> compare(List<String> lines) {
        Set<String> used = new HashSet<>();
        List<String> declared = List.of();
        for (String line : lines) {
            List<String> words =
                    WORD.matcher(line).results().map(word -> word.group(1)).toList();
            String command = words.get(0);
            if (command.startsWith("EVAL")) {
                declared = words.subList(3, 3 + Integer.parseInt(words.get(2)));
            } else if (line.contains(" lua] ")
                    && !Set.of("TIME", "PUBLISH", "CLUSTER").contains(command)) {
                List<String> keys = words.subList(1, command.equals("MGET") ? words.size() : 2);
                assertThat(declared).as(line).containsAll(keys);
                used.addAll(keys);
            }
        }
        return used;
    }
}
