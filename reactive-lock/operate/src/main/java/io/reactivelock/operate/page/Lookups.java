package io.reactivelock.operate.page;

import io.reactivelock.FencingToken;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The reads of a single viewer. They keep no state between requests, so any instance can answer the next one. */
record Lookups(LockSource source, ClientInfoCache clients, PageViewer viewer) {
    static final int MAX_ROWS = 50;

    /** A viewer waits for a search, so it rests less than a pass does. */
    private static final int REST = 1;

    private static final Duration SEARCH_TIME = Duration.ofMillis(500);

    /** A cursor can contain a masked name, so such a viewer gets none, and has only one request. */
    private static final Duration SEARCH_TIME_WITHOUT_CURSOR = Duration.ofSeconds(10);

    private static final Duration FENCE_TIME = Duration.ofSeconds(5);

    /** Returns one lock with its queue and its fence. The member {@code lock} is missing if the lock is free. */
    Mono<PageJson> detail(String name) {
        Mono<Row> row = source.inspect(name).flatMap(seen -> Row.detailed(seen, clients));
        return Mono.zip(
                row.flatMap(this::withFinished).switchIfEmpty(Mono.fromSupplier(PageJson::new)),
                fence(name),
                (json, fence) -> json.put("fence", fence));
    }

    /** Permits can have many holders, so only the holder of a lock is asked for. */
    private Mono<PageJson> withFinished(Row row) {
        return Flux.fromIterable(source.isLock() ? row.holds() : List.of())
                .concatMap(source.operations()::hasFinished)
                .any(Boolean::booleanValue)
                .map(finished -> new PageJson().put("lock", row.json(viewer)).put("finished", finished));
    }

    /** A guard that fails must not hide the holder. */
    private Mono<PageJson> fence(String name) {
        if (!source.operations().hasGuard()) {
            return Mono.just(new PageJson().put("state", "unguarded"));
        }
        Mono<FencingToken> silence = Mono.error(
                () -> new TimeoutException("the guard's storage did not reply within " + Texts.duration(FENCE_TIME)));
        return source.operations()
                .fence(name)
                .timeout(FENCE_TIME, silence, source.operations().scheduler())
                .map(token -> new PageJson()
                        .put("state", "found")
                        .put("token", Long.toString(token.value()))
                        .put("holder", token.holder().toString()))
                .defaultIfEmpty(new PageJson().put("state", "none"))
                .onErrorResume(failure ->
                        Mono.just(new PageJson().put("state", "unknown").put("message", viewer.explain(failure))));
    }

    /** Returns the rows of the names that are held or awaited. */
    Mono<PageJson> rows(List<String> names) {
        if (names.size() > MAX_ROWS) {
            throw new IllegalArgumentException(
                    "a request must have at most " + MAX_ROWS + " names, but had " + names.size());
        }
        return json(Flux.fromIterable(names)
                .filter(name -> !viewer.hides(name))
                .flatMapSequential(source::inspect, Overview.CONCURRENT_READS));
    }

    /** Searches for a short time. The browser continues at the returned cursor, or cancels by asking no more. */
    Mono<PageJson> find(String prefix, @Nullable String cursor) {
        if (viewer.hidesSome() && cursor != null) {
            throw new IllegalArgumentException("a viewer with masked names must send no cursor");
        }
        long deadline = source.now() + (viewer.hidesSome() ? SEARCH_TIME_WITHOUT_CURSOR : SEARCH_TIME).toMillis();
        Map<String, LockSnapshot> found = new LinkedHashMap<>();
        // The time and the end of a search by prefix would tell whether masked names have that prefix.
        return source.steps(viewer.hidesSome() ? "" : prefix, cursor, REST)
                .doOnNext(step -> step.locks().forEach(lock -> keep(lock, prefix, found)))
                .takeUntil(step -> found.size() > MAX_ROWS || source.now() >= deadline)
                .last()
                .flatMap(step -> {
                    boolean full = found.size() > MAX_ROWS;
                    return json(Flux.fromIterable(found.values()).take(MAX_ROWS))
                            .map(json -> json.put("complete", !full && step.next() == null)
                                    .put("cursor", full || viewer.hidesSome() ? null : step.next()));
                });
    }

    /** Keeps one lock more than the browser gets, to tell a full result from a complete one. */
    private void keep(ListedLock lock, String prefix, Map<String, LockSnapshot> found) {
        if (found.size() <= MAX_ROWS && lock.name().startsWith(prefix) && !viewer.hides(lock.name())) {
            found.put(lock.name(), new LockSnapshot(source, lock, source.now()));
        }
    }

    private Mono<PageJson> json(Flux<LockSnapshot> locks) {
        return locks.concatMap(seen -> Row.brief(seen, clients))
                .map(row -> row.json(viewer))
                .collectList()
                .map(rows -> new PageJson().put("rows", rows));
    }
}
