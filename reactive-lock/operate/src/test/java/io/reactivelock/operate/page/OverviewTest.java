package io.reactivelock.operate.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.shared.internal.Shares;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

@DisplayName("The page's overview")
class OverviewTest extends PageScene {
    private static final Mono<?> FAILURE = Mono.error(() -> new IllegalStateException("order:1 is out of reach"));

    @Test
    @DisplayName("shows awaited locks first, then the oldest, with permits, counts and exact tokens")
    void showsAwaitedLocksFirstAndThenTheOldest() {
        FencingToken oldest = hold("job:old");
        seconds(5);
        hold(backend.permits().orElseThrow(), "job:shared", Shares.oneOf(3));
        seconds(5);
        hold("order:2");
        hold("order:1");
        enqueue("order:2");
        seconds(5);
        enqueue("order:1");
        enqueue("order:1");

        JsonNode overview = overview(READER, 2);

        assertThat(each(overview.get("rows"), "name")).containsExactly("order:2", "order:1", "job:old", "job:shared");
        assertThat(each(overview.get("rows"), "kind")).containsExactly("lock", "lock", "lock", "permits");
        assertThat(overview.at("/rows/2/holds/0/token").stringValue()).isEqualTo(Long.toString(oldest.value()));
        assertThat(overview.at("/rows/3/taken").stringValue()).isEqualTo("1 of 3 permits");
        assertThat(overview.at("/rows/3/holds/0/share").stringValue()).isEqualTo("1 of 3");
        assertThat(overview.at("/figures/held").asInt()).isEqualTo(4);
        assertThat(overview.at("/figures/waiting").asInt()).isEqualTo(3);
        assertThat(overview.at("/figures/longest").asInt()).isEqualTo(17_000);
        assertThat(each(overview.get("groups"), "name")).containsExactly("order", "job");
    }

    @Test
    @DisplayName("I13: shows an election last, but not a running job or a lock with an earlier holder's note")
    void showsElectionsLast() {
        holdWithNoteAndWaiter("election", 0, "pod-1");
        holdWithNoteAndWaiter("job", 0, "UNFINISHED 0 pod-1");
        holdWithNoteAndWaiter("reused", -1, "pod-1");
        hold("order:1");

        assertThat(each(overview(READER, 2).get("rows"), "name"))
                .containsExactly("job", "reused", "order:1", "election");
    }

    private void holdWithNoteAndWaiter(String name, int tokenOffset, String text) {
        backend.notes()
                .orElseThrow()
                .write(name, hold(name).value() + tokenOffset, text, LEASE_TIME)
                .block();
        enqueue(name);
        seconds(1);
    }

    @Test
    @DisplayName("stays small with thousands of locks and groups, and keeps a row for the oldest lock")
    void staysSmallWithThousandsOfLocks() {
        hold("z:oldest");
        seconds(1);
        IntStream.range(0, 2000).mapToObj(i -> "group" + i + ":1").forEach(name -> {
            hold(name);
            enqueue(name);
        });

        JsonNode overview = overview(READER, 2);

        assertThat(each(overview.get("rows"), "name")).hasSize(Ranking.ROWS).contains("z:oldest");
        assertThat(each(overview.get("groups"), "held")).hasSize(9).endsWith("1993");
        assertThat(overview.at("/figures/held").asInt()).isEqualTo(2001);
        assertThat(overview.toString().length()).isLessThan(10_000);
    }

    @Test
    @DisplayName("paces a pass, shows its partial result, and keeps the rows live meanwhile")
    void keepsRowsLiveDuringALongPass() {
        FencingToken first = hold("a");
        seconds(1);
        IntStream.range(0, 3000).forEach(i -> hold("b:" + i));
        store.before = Mono.delay(Duration.ofMillis(100), time);

        JsonNode early = overview(READER, 2);
        assertThat(early.at("/figures/endedAgo").isMissingNode()).isTrue();
        assertThat(early.at("/figures/held").asInt()).isEqualTo(400);
        assertThat(each(early.get("rows"), "name")).contains("a");

        backend.release("a", first.holder()).block();
        JsonNode later = overview(READER, 4);
        assertThat(later.at("/figures/endedAgo").isMissingNode()).isTrue();
        assertThat(each(later.get("rows"), "name")).isNotEmpty().doesNotContain("a");
        assertThat(store.passes).hasValue(1);
    }

    @Test
    @DisplayName("shares one pass among all viewers, and reads nothing without a viewer")
    void readsTheStoreOnlyWhileAViewerWatches() {
        hold("order:1");
        await(get(READER, null, Map.of()));
        seconds(60);
        assertThat(store.steps).hasValue(0);

        List<Disposable> viewers =
                IntStream.range(0, 10).mapToObj(i -> updates().subscribe()).toList();
        seconds(19);
        assertThat(store.passes).hasValue(10);

        viewers.forEach(Disposable::dispose);
        time.advanceTimeBy(OverviewOnDemand.IDLE_TIME.plusSeconds(1));
        int requests = store.steps.get() + store.inspections.get();
        seconds(60);
        assertThat(store.steps.get() + store.inspections.get()).isEqualTo(requests);

        hold("order:2");
        assertThat(each(overview(READER, 1).get("rows"), "name")).containsExactly("order:1", "order:2");
    }

    @Test
    @DisplayName("reports a failing or silent store as a problem, never as an empty store, and recovers")
    void neverShowsAFailingStoreAsEmpty() {
        hold("order:1");
        store.before = FAILURE;
        JsonNode failed = overview(READER, 3);
        assertThat(each(failed.get("problems"), "message")).containsExactly("order:1 is out of reach");
        assertThat(failed.has("rows")).isFalse();
        assertThat(failed.at("/figures/endedAgo").isMissingNode()).isTrue();

        store.before = Mono.empty();
        assertThat(overview(READER, 3).get("problems")).isEmpty();

        store.before = Mono.never();
        JsonNode silent = overview(READER, 13);
        assertThat(each(silent.get("problems"), "part")).containsExactly("list", "rows");
        assertThat(silent.at("/rows/0/age").asInt()).isGreaterThan(10_000);
    }

    @Test
    @DisplayName("shows the locks if only the permits fail")
    void showsTheLocksIfOnlyThePermitsFail() {
        hold("order:1");
        ObservedStore permits = new ObservedStore(backend.permits().orElseThrow());
        permits.before = FAILURE;
        store.permits = Optional.of(permits);
        page = LockPage.create(operations(), "memory");

        JsonNode overview = overview(READER, 1);

        assertThat(each(overview.get("rows"), "name")).containsExactly("order:1");
        assertThat(each(overview.get("problems"), "part")).containsExactly("permits");
    }

    @Test
    @DisplayName("says that a store cannot list, and still looks a lock up")
    void looksALockUpInAStoreThatCannotList() {
        hold("order:1");
        store.canList = false;

        JsonNode overview = overview(READER, 2);

        assertThat(overview.get("canList").asBoolean()).isFalse();
        assertThat(overview.has("rows")).isFalse();
        assertThat(overview.get("problems")).isEmpty();
        assertThat(each(json(read(READER, "rows", "order:1\norder:2")).get("rows"), "name"))
                .containsExactly("order:1");
    }

    @Test
    @DisplayName("has a masked name in no row, group, event or problem")
    void hidesAMaskedNameEverywhere() {
        hold("public");
        await(post(OPERATOR, revocation("order:1", hold("order:1")), JSON));
        PageViewer viewer = READER.masked(name -> name.startsWith("order"));
        overview(viewer, 1);
        store.before = FAILURE;

        JsonNode overview = overview(viewer, 3);

        assertThat(each(overview.get("rows"), "name")).containsExactlyInAnyOrder("******", "public");
        assertThat(overview.get("events")).hasSize(1);
        assertThat(overview.get("problems")).isNotEmpty();
        assertThat(overview.toString()).doesNotContain("order", "the job hangs");
        assertThat(overview(READER, 0).toString()).contains("order:1", "the job hangs");
    }

    @Test
    @DisplayName("tells a viewer with all names masked no client, operator or order of names")
    void hidesClientsAndOrderIfAllNamesAreMasked() {
        LockReporter reporter = LockReporter.create(backend, new ClientInfo("billing", "web-4", 4711));
        LockClient client = LockClient.create(
                backend, LockClientOptions.defaults().scheduler(time).observer(reporter));
        IntStream.range(0, 10)
                .forEach(i -> client.acquire(LockRequest.of("job:" + (9 - i))).subscribe());
        await(post(OPERATOR, revocation("order:1", hold("order:1")), JSON));
        assertThat(overview(READER, 4).toString()).contains("billing", "web-4", "m.keller");

        JsonNode overview = overview(READER.masked(), 0);

        assertThat(overview.toString()).doesNotContain("billing", "web-4", "pid", "m.keller");
        assertThat(overview.get("rows")
                        .valueStream()
                        .limit(10)
                        .map(row -> row.at("/holds/0/holder").asString()))
                .hasSize(10)
                .isSorted();
        client.close().subscribe();
    }

    private Flux<PageReply> updates() {
        return Flux.interval(Duration.ZERO, Duration.ofSeconds(1), time)
                .concatMap(tick -> get(READER, "view=overview", JSON));
    }
}
