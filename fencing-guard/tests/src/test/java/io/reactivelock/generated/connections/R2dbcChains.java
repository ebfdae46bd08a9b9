package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.R2dbcCalls.SELECT;
import static io.reactivelock.generated.connections.R2dbcCalls.UPDATE;
import static io.reactivelock.generated.connections.R2dbcCalls.execute;
import static io.reactivelock.generated.connections.R2dbcSide.segments;

import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.generated.connections.Call.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** The calls of R2DBC in which a request meets another thread, another request or the rival. */
final class R2dbcChains {
    private static final String RAISE = "UPDATE item_# SET n = n + 1 WHERE id = ";

    private final List<Call<R2dbcSide>> calls = new ArrayList<>();
    private final Rival rival;
    private final boolean isPostgres;
    private final String home;

    private R2dbcChains(Tables tables) {
        this.rival = tables.rival();
        this.isPostgres = tables.pair().isPostgres();
        this.home = tables.named("{home}");
    }

    static List<Call<R2dbcSide>> all(Tables tables) {
        R2dbcChains all = new R2dbcChains(tables);
        all.addReaders("an update", s -> s.statement(UPDATE).execute());
        all.addReaders("three bindings", s -> all.bound(s, RAISE, 2, 3, 4));
        all.addReaders(
                "a batch",
                s -> s.batch(List.of(RAISE + 2, RAISE + 3, RAISE + 4)).execute());
        all.addDependents();
        all.addRivals();
        return all.calls;
    }

    private void add(String name, Function<R2dbcSide, Publisher<?>> request) {
        calls.add(Call.of(Topic.CHAINS, name, side -> side.send(request.apply(side)), Trait.SEVERAL));
    }

    /** Runs a text that ends in its parameter, once for each value. */
    private Publisher<? extends Result> bound(R2dbcSide side, String start, int... values) {
        Statement statement = side.statement(start + (isPostgres ? "$1" : "?")).bind(0, values[0]);
        for (int index = 1; index < values.length; index++) {
            statement.add().bind(0, values[index]);
        }
        return statement.execute();
    }

    /** A further statement can overtake a later binding, so it writes another row. */
    private void addReaders(String name, Function<R2dbcSide, Publisher<? extends Result>> write) {
        add("read on another thread " + name, s -> segments(onOtherThread(write.apply(s))));
        add("update for each count of " + name, s -> forEachCount(s, segments(write.apply(s))));
        add(
                "update on another thread for each count of " + name,
                s -> forEachCount(s, segments(onOtherThread(write.apply(s)))));
    }

    private static <T> Flux<T> onOtherThread(Publisher<T> signals) {
        return Flux.from(signals).publishOn(Schedulers.boundedElastic());
    }

    private static Flux<Object> forEachCount(R2dbcSide side, Flux<Object> segments) {
        return segments.concatMap(segment -> segment instanceof String ? execute(side, RAISE + 5) : Flux.just(segment));
    }

    private void addDependents() {
        add(
                "query on another thread",
                s -> segments(onOtherThread(s.statement(SELECT).execute())));
        add(
                "insert a row, and update it by its generated key",
                s -> segments(s.statement("INSERT INTO item_# VALUES (9, 9)")
                                .returnGeneratedValues("id")
                                .execute())
                        .concatMap(key -> key.equals("9") ? execute(s, RAISE + key) : Flux.just(key)));
        calls.add(Call.of(Topic.CHAINS, "look for the row of each count from another session", this::lookForRows));
        calls.add(Call.of(
                Topic.CHAINS,
                "query behind commitTransaction()",
                s -> s.call(c -> behind(c.commitTransaction(), execute(s, SELECT))),
                Trait.COMMITS));
        calls.add(Call.of(
                Topic.CHAINS,
                "update behind commitTransaction()",
                s -> s.call(c -> behind(c.commitTransaction(), execute(s, UPDATE)))));
    }

    /** Subscribes to both requests at once. An error of the first is a value, because it would cancel the second. */
    private static Flux<Object> behind(Publisher<?> first, Flux<Object> second) {
        return Flux.mergeSequential(Flux.<Object>from(first).onErrorResume(Flux::just), second);
    }

    /** Only the guard promises a count after its commit, so a missing row of a bare driver is no value. */
    private void lookForRows(R2dbcSide side) {
        boolean isPromised = !side.isInTransaction() && side.isGuarded;
        side.send(segments(bound(side, "INSERT INTO " + home + ".item_# (n, id) SELECT 0, ", 16, 17))
                .publishOn(Schedulers.boundedElastic())
                .index((index, segment) ->
                        isPromised && segment instanceof String && !rival.sees(side, 16 + index.intValue())
                                ? segment + " before its commit"
                                : segment));
    }

    private void addRivals() {
        Call<R2dbcSide> bindings = Call.of(
                Topic.BATCHES,
                "three bindings",
                s -> s.send(segments(bound(s, Rival.PAUSING + " WHERE id = ", 1, 2, 3))));
        List<String> texts = List.of(UPDATE, Rival.PAUSING + " WHERE id = 2", RAISE + 3);
        Call<R2dbcSide> batch = Call.of(
                Topic.BATCHES,
                "batch " + texts,
                s -> s.send(segments(s.batch(texts).execute())));
        calls.addAll(List.of(rival.cancelling(bindings), rival.deadlocking(bindings), rival.cancelling(batch)));
        calls.add(rival.deadlocking(isPostgres ? batch : batch.meeting(Accepted.WHOLE_BATCH)));
    }
}
