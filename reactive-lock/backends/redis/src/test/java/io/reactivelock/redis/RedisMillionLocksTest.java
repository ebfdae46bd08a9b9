package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.ScriptOutputType;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testservers.RedisServer;
import java.util.BitSet;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A pass over 100,000 keys, or a million with {@code -Dreactivelock.long=true}. Prints the number of steps and the
 * server's CPU time.
 */
@Tag("nightly")
class RedisMillionLocksTest {
    private static final int LOCKS = Boolean.getBoolean("reactivelock.long") ? 1_000_000 : 100_000;
    private static final int PER_LOAD = 20_000;

    /** SCAN finishes its last hash bucket, so a step can exceed its count by a few keys. */
    private static final int MOST_PER_STEP = KeyScan.KEYS_PER_STEP + 50;

    /** Copies the value of one real lock, so that the test cannot drift from the stored format. */
    private static final String LOAD = """
            local value = redis.call('GET', KEYS[1])
            for i = ARGV[2] + 0, ARGV[3] - 1 do
              redis.call('PSETEX', ARGV[1] .. ':{n' .. i .. '}', 7200000, value)
            end
            return 'OK'""";

    private static final Pattern CPU = Pattern.compile("used_cpu_(?:sys|user):([\\d.]+)");

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @DisplayName("O2: a pass finds all held locks of a huge store in bounded steps, and no free one")
    void aPassFindsAllHeldLocksInBoundedSteps() {
        try (RedisServer server = RedisServer.start();
                RedisFixture fixture = new RedisFixture(server)) {
            Holder holder = holder();
            token(fixture.tryAcquire("model", holder));
            load(fixture);
            assertThat(measure(fixture, "held", "n").cardinality()).isEqualTo(LOCKS);
            assertThat(measure(fixture, "outside the prefix", "n" + (LOCKS - 1)).stream())
                    .containsExactly(LOCKS - 1);

            assertThat(fixture.release("model", holder)).isTrue();
            load(fixture);
            assertThat(measure(fixture, "free", "n").cardinality()).isZero();
        }
    }

    private static void load(RedisFixture fixture) {
        String[] model = {fixture.lockKey("model")};
        for (int from = 0; from < LOCKS; from += PER_LOAD) {
            fixture.redis()
                    .eval(LOAD, ScriptOutputType.VALUE, model, fixture.prefix, "" + from, "" + (from + PER_LOAD));
        }
    }

    /** Runs a pass, and returns the numbers of its locks. */
    private static BitSet measure(RedisFixture fixture, String kind, String prefix) {
        LockListing listing =
                fixture.backend.directory().orElseThrow().listing().orElseThrow();
        BitSet found = new BitSet(LOCKS);
        int steps = 0;
        int largest = 0;
        double before = cpuSeconds(fixture);
        String cursor = null;
        do {
            ListedPage step = get(listing.list(prefix, cursor));
            step.locks().forEach(lock -> found.set(Integer.parseInt(lock.name().substring(1))));
            largest = Math.max(largest, step.locks().size());
            cursor = step.next();
            steps++;
        } while (cursor != null);
        double cpu = cpuSeconds(fixture) - before;
        System.out.printf(
                Locale.ROOT,
                "%,d keys, %s: %d steps of at most %d locks; server CPU %.2f ms per step, %.1f s per pass%n",
                LOCKS,
                kind,
                steps,
                largest,
                1_000 * cpu / steps,
                cpu);
        assertThat(largest).isLessThanOrEqualTo(MOST_PER_STEP);
        assertThat(steps).isGreaterThanOrEqualTo(LOCKS / MOST_PER_STEP);
        return found;
    }

    private static double cpuSeconds(RedisFixture fixture) {
        return CPU.matcher(fixture.redis().info("cpu"))
                .results()
                .mapToDouble(time -> Double.parseDouble(time.group(1)))
                .sum();
    }
}
