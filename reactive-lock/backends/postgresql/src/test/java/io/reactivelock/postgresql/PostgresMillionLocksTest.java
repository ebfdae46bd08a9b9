package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testservers.PostgresServer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Passes over 200,000 rows, or a million with {@code -Dreactivelock.long=true}. The tests bound the pages that a step
 * reads, and only print its time.
 */
@Tag("nightly")
class PostgresMillionLocksTest {
    private static final int ROWS = Boolean.getBoolean("reactivelock.long") ? 1_000_000 : 200_000;
    private static final int FULL_STEPS = ROWS / DirectorySql.ROWS_PER_STEP;
    private static final int EXPLAINED_EVERY = 20;
    private static final String PREFIX = "order:";
    private static final String NUMBERS = " FROM generate_series(1, " + ROWS + ") AS n";
    private static final Pattern PAGES = Pattern.compile("Buffers: shared(?: hit=(\\d+))?(?: read=(\\d+))?");
    private static final Pattern TIME = Pattern.compile("(?:Planning|Execution) Time: ([\\d.]+) ms");

    @AutoClose
    private final PostgresFixture fixture = new PostgresFixture(PostgresServer.shared());

    @Test
    @DisplayName("O2: steps stay short among many free rows, even without statistics")
    void stepsStayShortAmongFreeRows() {
        fixture.execute("ALTER TABLE reactive_lock SET (autovacuum_enabled = off)");
        loadLocks(1_000);

        pass("locks, 1 of 1,000 held", fixture.backend, DirectorySql.LOCKS, 1_000, 1);
    }

    @Test
    @DisplayName("O2: steps stay short among many held locks")
    void stepsStayShortAmongHeldLocks() {
        loadLocks(1);
        fixture.execute("ANALYZE reactive_lock");

        pass("locks, all held", fixture.backend, DirectorySql.LOCKS, 1, 1);
    }

    @Test
    @DisplayName("O2: steps stay short among many names with permits")
    void stepsStayShortAmongPermits() {
        fixture.execute("INSERT INTO reactive_lock_limit (name, permits) SELECT 'order:' || n, 2" + NUMBERS);
        fixture.execute("INSERT INTO reactive_lock_permit (holder, name, permits, token, ends)"
                + " SELECT lpad(to_hex(n), 32, '0')::uuid, 'order:' || n, 1, n, now() + interval '1 day'" + NUMBERS);
        fixture.execute("ANALYZE reactive_lock_limit, reactive_lock_permit");

        // Each name also costs two lookups in an index of three levels.
        pass("permits, all held", fixture.backend.permits().orElseThrow(), DirectorySql.PERMITS, 1, 9);
    }

    @Test
    @DisplayName("D11: a cleanup step stops scanning the table once it has found its batch")
    void aCleanupStepDoesNotScanTheWholeTable() {
        loadLocks(1_000);
        fixture.execute("ANALYZE reactive_lock");
        String scanned = "pg_stat_get_xact_tuples_returned('reactive_lock'::regclass)";

        String rows = fixture.query("WITH step AS MATERIALIZED (SELECT " + scanned + " AS earlier,"
                + " reactive_lock_clean('0', 10000) AS deleted) SELECT " + scanned
                + " - earlier FROM step WHERE deleted = 10000");

        assertThat(Long.parseLong(rows)).isBetween(10_000L, 20_000L);
    }

    private void loadLocks(int heldEvery) {
        String held = "CASE WHEN n % " + heldEvery + " = 0 THEN ";
        fixture.execute("INSERT INTO reactive_lock (name, token, holder, held_until) SELECT 'order:' || n, n, " + held
                + "lpad(to_hex(n), 32, '0')::uuid END, " + held + "now() + interval '1 day' ELSE now() END" + NUMBERS);
        // The control: a step that scanned the table would exceed the bound.
        assertThat(pages(plan("SELECT count(held_until) FROM reactive_lock", List.of())))
                .isGreaterThan(2L * DirectorySql.ROWS_PER_STEP);
    }

    private void pass(String title, LockBackend backend, DirectorySql sql, int heldEvery, int pagesPerRow) {
        LockListing listing = backend.directory().orElseThrow().listing().orElseThrow();
        BitSet seen = new BitSet();
        List<String> cursors = new ArrayList<>();
        int reported = 0;
        String cursor = null;
        do {
            cursors.add(cursor == null ? "" : cursor);
            ListedPage step = get(listing.list(PREFIX, cursor));
            for (ListedLock lock : step.locks()) {
                seen.set(Integer.parseInt(lock.name().substring(PREFIX.length())));
                reported++;
            }
            cursor = step.next();
        } while (cursor != null);

        assertThat(cursors).hasSize(FULL_STEPS + 1);
        assertThat(reported).isEqualTo(ROWS / heldEvery).isEqualTo(seen.cardinality());
        assertThat(seen.stream().filter(n -> n % heldEvery != 0).count()).isZero();
        assertThat(get(listing.list("absent:", null))).isEqualTo(new ListedPage(List.of(), null));
        explain(title, sql, cursors, pagesPerRow);
    }

    private void explain(String title, DirectorySql sql, List<String> cursors, int pagesPerRow) {
        List<Double> millis = new ArrayList<>();
        long mostPages = 0;
        for (int i = 0; i < cursors.size(); i += EXPLAINED_EVERY) {
            String plan = plan(sql.list(), List.of(PREFIX, cursors.get(i)));
            long pages = pages(plan);
            assertThat(pages).as(plan).isLessThan((pagesPerRow + 1L) * DirectorySql.ROWS_PER_STEP);
            assertThat(plan).doesNotContain("JIT:");
            mostPages = Math.max(mostPages, pages);
            millis.add(TIME.matcher(plan)
                    .results()
                    .mapToDouble(time -> Double.parseDouble(time.group(1)))
                    .sum());
        }
        Collections.sort(millis);
        System.out.printf(
                Locale.ROOT,
                "%s: %d steps; in %d of them, at most %d pages, and a median of %.1f ms on the server%n",
                title,
                cursors.size(),
                millis.size(),
                mostPages,
                millis.get(millis.size() / 2));
    }

    private String plan(String sql, List<Object> arguments) {
        SqlCall<String> call = new SqlCall<>(
                "", "EXPLAIN (ANALYZE, BUFFERS, TIMING OFF) " + sql, arguments, row -> row.get(0, String.class));
        return String.join("\n", get(new PostgresConnections(fixture.pool, fixture.factory(), PATIENCE).onPool(call)));
    }

    /** Returns the pages of the plan's root, which include the pages of all other nodes. */
    private static long pages(String plan) {
        Matcher root = PAGES.matcher(plan);
        assertThat(root.find()).as(plan).isTrue();
        return count(root.group(1)) + count(root.group(2));
    }

    private static long count(String digits) {
        return digits == null ? 0 : Long.parseLong(digits);
    }
}
