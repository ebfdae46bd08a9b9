package io.reactivelock.operate.page;

import io.reactivelock.operate.LockEvent;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The overview that all viewers share. Three loops keep it, and each has one run at a time:
 *
 * <ul>
 * <li>The pass counts all locks in paced steps, and finds the candidates for the table. It can take minutes.
 * <li>The refresh reads the candidates by name, so that the table stays live during a long pass.
 * <li>The third loop reads the recent events.
 * </ul>
 *
 * A failed run leaves the earlier result in place, and adds a problem until a run succeeds. Thread-safe.
 */
final class Overview {
    /** A pass waits for the store during a fifth of its time. */
    private static final int REST = 4;

    private static final Duration BETWEEN_PASSES = Duration.ofSeconds(2);
    private static final Duration BETWEEN_REFRESHES = Duration.ofSeconds(1);
    private static final Duration BEFORE_FIRST_ROWS = Duration.ofMillis(50);
    private static final Duration BETWEEN_EVENTS = Duration.ofSeconds(3);

    /** Keeps the page from taking every connection of a pool. */
    static final int CONCURRENT_READS = 2;

    private final List<LockSource> sources;
    private final LockSource locks;
    private final ClientInfoCache clients;
    private final Map<String, Throwable> problems = new ConcurrentSkipListMap<>();
    private volatile PassCounts running;
    private volatile @Nullable PassCounts complete;
    private volatile @Nullable List<Row> rows;
    private volatile @Nullable List<LockEvent> events;

    Overview(List<LockSource> sources, ClientInfoCache clients) {
        this.sources = sources;
        this.clients = clients;
        locks = sources.get(0);
        running = new PassCounts(locks.now());
    }

    /** Returns the loops, which run until they are cancelled. */
    Mono<Void> run() {
        Mono<Void> eventLoop = loop("events", this::readEvents, () -> BETWEEN_EVENTS);
        if (!locks.operations().canList()) {
            return eventLoop;
        }
        return Mono.when(
                loop("list", this::pass, () -> BETWEEN_PASSES),
                loop("rows", this::refresh, () -> rows == null ? BEFORE_FIRST_ROWS : BETWEEN_REFRESHES),
                eventLoop);
    }

    private Mono<Void> loop(String part, Supplier<Mono<?>> run, Supplier<Duration> pause) {
        return reported(part, Mono.defer(run))
                .then(Mono.defer(() -> locks.delay(pause.get())))
                .repeat()
                .then();
    }

    private Mono<Void> reported(String part, Mono<?> run) {
        return run.then(Mono.<Void>fromRunnable(() -> problems.remove(part)))
                .doOnError(failure -> problems.put(part, failure))
                .onErrorComplete();
    }

    /** A store can lack the table or the rights for permits, which must not hide its locks. */
    private Mono<Void> pass() {
        PassCounts counts = new PassCounts(locks.now());
        running = counts;
        Flux<Void> permits = Flux.fromIterable(sources)
                .filter(source -> !source.isLock() && source.operations().canList())
                .concatMap(source -> reported("permits", count(source, counts, "permits")));
        return count(locks, counts, "list").thenMany(permits).then(Mono.fromRunnable(() -> {
            counts.end(locks.now());
            complete = counts;
        }));
    }

    private Mono<Void> count(LockSource source, PassCounts counts, String part) {
        return source.steps("", null, REST)
                .doOnNext(step -> {
                    counts.add(source, step.locks());
                    problems.remove(part);
                })
                .then();
    }

    private Mono<?> refresh() {
        PassCounts last = complete;
        List<LockSnapshot> candidates = Stream.concat(
                        running.rows().stream(), last == null ? Stream.empty() : last.rows().stream())
                .toList();
        if (candidates.isEmpty() && last == null) {
            return Mono.empty(); // an empty table would claim that the store has no locks
        }
        return Flux.fromIterable(candidates)
                .distinct(LockSnapshot::key)
                .flatMap(seen -> seen.source().inspect(seen.lock().name()), CONCURRENT_READS)
                .collect(Ranking::new, Ranking::add)
                .flatMapMany(ranking -> electionsLast(ranking.rows()))
                .concatMap(seen -> Row.brief(seen, clients))
                .collectList()
                .doOnNext(fresh -> rows = fresh);
    }

    /** Moves elections to the end of the table, because their followers wait by design. (I13) */
    private Flux<LockSnapshot> electionsLast(List<LockSnapshot> ranked) {
        return Flux.fromIterable(ranked)
                .filter(seen -> seen.source().isLock() && seen.lock().waiting() > 0)
                // The events loop reports unreadable notes. Here they only affect the order.
                .filterWhen(seen -> locks.operations().isElection(seen.lock()))
                .onErrorComplete()
                .collectList()
                .flatMapIterable(elections -> ranked.stream()
                        .sorted(Comparator.comparing(elections::contains))
                        .toList());
    }

    private Mono<?> readEvents() {
        return locks.operations().events().doOnNext(fresh -> events = fresh);
    }

    /** Returns the overview. A part that was not read yet is missing, which differs from an empty part. */
    PageJson json(PageViewer viewer) {
        long now = locks.now();
        PassCounts current = running;
        PassCounts last = complete;
        PassCounts shown = last == null ? current : last;
        List<Row> table = rows;
        List<LockEvent> recent = events;
        return new PageJson()
                .put("figures", shown.figures(now))
                .put("pass", shown.equals(current) ? null : current.figures(now))
                .put("groups", viewer.hidesSome() ? null : shown.groups(now))
                .put(
                        "rows",
                        table == null
                                ? null
                                : table.stream().map(row -> row.json(viewer)).toList())
                .put(
                        "events",
                        recent == null
                                ? null
                                : recent.stream()
                                        .map(event -> json(event, viewer))
                                        .toList())
                .put(
                        "problems",
                        problems.entrySet().stream()
                                .map(problem -> json(problem, viewer))
                                .toList());
    }

    private PageJson json(LockEvent event, PageViewer viewer) {
        long wallClock = locks.operations().scheduler().now(TimeUnit.MILLISECONDS);
        return new PageJson()
                .put("revoked", event.kind() == LockEvent.Kind.REVOKED)
                .put("ago", wallClock - event.at().toEpochMilli())
                .put("name", viewer.shown(event.name()))
                .put("masked", viewer.hides(event.name()))
                .put("token", Long.toString(event.token()))
                .put("actor", viewer.hidesAll() ? null : event.actor())
                .put("detail", viewer.hidesSome() ? null : event.detail());
    }

    private static PageJson json(Map.Entry<String, Throwable> problem, PageViewer viewer) {
        return new PageJson().put("part", problem.getKey()).put("message", viewer.explain(problem.getValue()));
    }
}
