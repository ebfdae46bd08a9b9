package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanIterator;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ReplyDelay;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A backend with its own key prefix, and a connection to inspect its keys. */
final class RedisFixture implements AutoCloseable {
    static final Duration LEASE = Duration.ofMinutes(10);

    /** A waiter loses its place after three such intervals, and most tests never repeat its attempt. */
    static final Duration CHECK = Duration.ofMinutes(1);

    /** The longest claim time, so that a hand-off does not expire on a busy machine. */
    static final Duration CLAIM = Duration.ofMinutes(1);

    static final Duration RETENTION = Duration.ofHours(1);

    private static final Pattern CALLS = Pattern.compile("cmdstat_([a-z]+):calls=(\\d+)");

    /** Short, because the fault tests cut a request after each of its bytes. */
    final String prefix = Long.toString(ThreadLocalRandom.current().nextLong(1L << 40, 1L << 41), 36);

    final RedisClient client;
    final StatefulRedisConnection<String, String> admin;
    final RedisLockBackend backend;
    private final StatefulRedisConnection<byte[], byte[]> bytes;

    /** Delayed tests all run at once, and a timer and event loops for each of them would overload the machine. */
    private static final class SideBySide {
        static final ClientResources RESOURCES = ClientResources.create();
    }

    RedisFixture(RedisServer server) {
        client = ReplyDelay.isSet()
                ? RedisClient.create(SideBySide.RESOURCES, server.uri())
                : RedisClient.create(server.uri());
        admin = client.connect(StringCodec.UTF8);
        bytes = client.connect(ByteArrayCodec.INSTANCE);
        backend = otherBackend();
    }

    /** Another client's backend over the same locks. */
    RedisLockBackend otherBackend() {
        return plainBackend().claimTime(CLAIM);
    }

    /** Creates a backend with default options, except for the key prefix. */
    RedisLockBackend plainBackend() {
        return RedisLockBackend.create(client).keyPrefix(prefix);
    }

    RedisCommands<String, String> redis() {
        return admin.sync();
    }

    List<String> keys(String pattern) {
        return keys(redis(), pattern);
    }

    /** Returns the matching keys. Uses SCAN, which has the same signature in every supported Lettuce. */
    static List<String> keys(RedisCommands<String, String> redis, String pattern) {
        return ScanIterator.scan(redis, ScanArgs.Builder.matches(pattern).limit(1_000)).stream()
                .distinct()
                .toList();
    }

    String lockKey(String name) {
        return prefix + ":{" + name + "}";
    }

    String waitKey(String name) {
        return lockKey(name) + ":wait";
    }

    String waitersKey(String name) {
        return lockKey(name) + ":waiters";
    }

    /** Returns a lock's stored value, which exists until an hour after its last lease. */
    StoredLock stored(String name) {
        return StoredLock.parse(bytes.sync().get(lockKey(name).getBytes(UTF_8)));
    }

    /** Returns the remaining lease time in ms; 0 or less if the lease has expired or was released. */
    long leaseLeft(String name) {
        return stored(name).holder() == null ? 0 : redis().pttl(lockKey(name)) - RETENTION.toMillis();
    }

    boolean isHeld(String name) {
        return redis().exists(lockKey(name)) == 1 && leaseLeft(name) > 0;
    }

    /** Stores a released lock with the given last token. */
    void setFree(String name, long token) {
        redis().set(lockKey(name), token + "-...", SetArgs.Builder.px(RETENTION.toMillis()));
    }

    /** Makes the lease expire. */
    void expire(String name) {
        redis().pexpire(lockKey(name), RETENTION.toMillis());
    }

    Duration serverTime() {
        List<String> time = redis().time();
        return ScriptFormat.ofMicros(Long.parseLong(time.get(0)) * 1_000_000 + Long.parseLong(time.get(1)));
    }

    /** Backdates a client's last heartbeat and the last attempts of its waiters by one minute. */
    void fallSilent(RedisLockBackend other, String name) {
        long last = serverTime().minusMinutes(1).toNanos() / 1_000;
        redis().set(other.channel(), Long.toString(last));
        redis().zadd(prefix + ":wake:clients", (double) last, other.channel());
        byte[] waiters = waitersKey(name).getBytes(UTF_8);
        bytes.sync().hgetall(waiters).forEach((waiter, entry) -> {
            String text = new String(entry, UTF_8);
            if (text.contains(other.channel())) {
                bytes.sync().hset(waiters, waiter, (last + text.substring(text.indexOf(' '))).getBytes(UTF_8));
            }
        });
    }

    /** The names of all locks that are held. */
    List<String> held() {
        return keys(prefix + ":{*}").stream()
                .map(key -> key.substring(prefix.length() + 2, key.length() - 1))
                .filter(this::isHeld)
                .toList();
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    static Renewal renewal(String name, Holder holder) {
        return new Renewal(name, holder, LEASE);
    }

    AttemptResult tryAcquire(String name, Holder holder) {
        return get(backend.tryAcquire(command(name, holder)));
    }

    AttemptResult enqueue(String name, Holder holder) {
        return get(backend.enqueue(command(name, holder), CHECK));
    }

    boolean release(String name, Holder holder) {
        return get(backend.release(name, holder));
    }

    /** Counts the commands that the server runs during the work, also inside scripts. */
    Map<String, Long> cost(Runnable work) {
        Map<String, Long> before = calls();
        work.run();
        Map<String, Long> cost = calls();
        before.forEach((name, calls) -> cost.merge(name, -calls, Long::sum));
        cost.merge("info", -1L, Long::sum);
        cost.remove("ping"); // follows a slow reply, so it depends on the machine
        cost.values().removeIf(calls -> calls == 0);
        return cost;
    }

    private Map<String, Long> calls() {
        Map<String, Long> calls = new TreeMap<>();
        Matcher matcher = CALLS.matcher(redis().info("commandstats"));
        while (matcher.find()) {
            calls.put(matcher.group(1), Long.parseLong(matcher.group(2)));
        }
        return calls;
    }

    @Override
    public void close() {
        backend.close().block(PATIENCE);
        admin.close();
        bytes.close();
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }

    /**
     * Shuts down a client that may be reconnecting. Without a quiet period, Netty leaks the socket and the buffer of a
     * channel that registers while its event loop ends.
     */
    static void shutdownAfterCuts(AbstractRedisClient client) {
        client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(2));
    }

    /** Freezes a dedicated server, like a machine that swaps or is suspended. */
    static void pause(RedisServer server) {
        signal("-STOP", server);
    }

    static void resume(RedisServer server) {
        signal("-CONT", server);
    }

    private static void signal(String signal, RedisServer server) {
        try {
            int exit = new ProcessBuilder(
                            "kill", signal, Long.toString(server.pid().orElseThrow()))
                    .start()
                    .waitFor();
            assertThat(exit).isZero();
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
