package io.reactivelock.fencing.mysql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** A holder writes with its old token while its successor advances and reads. */
final class StaleWriteRace {
    /** A way to write with a token. */
    enum Form {
        WRITE,
        UPDATE,
        CHECK,
        /** Reads the fence without a lock. */
        CONTROL,
        /** Locks the fence without writing it, which protects one server only. */
        LOCK_ONLY
    }

    /**
     * The outcomes of a race.
     *
     * @param inTime writes that the successor saw
     * @param rejected writes that had no effect
     * @param stale writes that committed after the successor had read
     */
    record Tally(int inTime, int rejected, int stale) {}

    private static final int LANES = 4;
    private static final AtomicInteger ROWS = new AtomicInteger(1_000_000);

    private final ConnectionFactory holders;
    private final ConnectionFactory successors;
    private final R2dbcFencingGuard holder;
    private final R2dbcFencingGuard successor;

    StaleWriteRace(ConnectionFactory holders, ConnectionFactory successors) {
        this.holders = holders;
        this.successors = successors;
        this.holder = MySqlFencingGuard.create(holders);
        this.successor = MySqlFencingGuard.create(successors);
    }

    /** Runs the rounds with the forms in turn. */
    Tally run(int rounds, Form... forms) {
        return Flux.range(0, LANES)
                .flatMap(lane -> {
                    int row = ROWS.incrementAndGet();
                    return Shop.on(
                                    holders,
                                    connection ->
                                            Shop.execute(connection, "INSERT INTO stock (id) VALUES (" + row + ")"))
                            .thenMany(Flux.range(1, rounds / LANES)
                                    .concatMap(round -> round(row, round, forms[round % forms.length])));
                })
                .reduce((a, b) ->
                        new Tally(a.inTime() + b.inTime(), a.rejected() + b.rejected(), a.stale() + b.stale()))
                .block(Duration.ofHours(1));
    }

    private Mono<Tally> round(int row, int round, Form form) {
        String resource = "race:" + row;
        FencingToken old = Shop.token(2L * round);
        Mono<Boolean> write = Mono.defer(
                        () -> write(form, resource, old, "UPDATE stock SET quantity = " + round + " WHERE id = " + row))
                .map(rows -> rows > 0)
                .onErrorReturn(e -> e instanceof StaleTokenException || isConflict(e), false);
        Mono<Boolean> seen = advance(successor, resource, Shop.token(old.value() + 1))
                .then(Shop.on(
                        successors,
                        connection -> Shop.value(connection, "SELECT quantity FROM stock WHERE id = " + row)))
                .map(quantity -> quantity.equals("" + round));
        // a few round trips ahead of either side move the advance through all moments of the write
        int lead = (round / 3 * 2 + row) % 5 - 2;
        return advance(holder, resource, old)
                .then(Mono.zip(
                        roundTrips(holders, -lead).then(write),
                        roundTrips(successors, lead).then(seen)))
                .map(both ->
                        both.getT1() ? (both.getT2() ? new Tally(1, 0, 0) : new Tally(0, 0, 1)) : new Tally(0, 1, 0));
    }

    private static Mono<Void> roundTrips(ConnectionFactory pool, int number) {
        return Flux.range(0, Math.max(0, number))
                .concatMap(trip -> Shop.on(pool, connection -> Shop.execute(connection, "DO 1")))
                .then();
    }

    private static Mono<Void> advance(R2dbcFencingGuard guard, String resource, FencingToken token) {
        return guard.advance(resource, token).retryWhen(Retry.max(100).filter(StaleWriteRace::isConflict));
    }

    private static boolean isConflict(Throwable error) {
        return error instanceof FencingGuardException failure
                ? failure.kind() == Kind.TRANSIENT
                : error instanceof R2dbcException answer
                        && (answer.getErrorCode() == 1213 || answer.getErrorCode() == 1020);
    }

    private Mono<Long> write(Form form, String resource, FencingToken token, String sql) {
        String read = "SELECT token FROM fencing_guard WHERE resource = '" + resource + "'";
        Function<String, Function<Connection, Mono<Boolean>>> isCurrent =
                select -> connection -> Shop.value(connection, select).map(("" + token.value())::equals);
        return switch (form) {
            case WRITE -> holder.write(resource, token, connection -> Shop.execute(connection, sql));
            case UPDATE -> holder.update(resource, token, sql, statement -> statement);
            case CHECK ->
                inTransaction(
                        connection -> holder.check(connection, resource, token).thenReturn(true), sql);
            case CONTROL ->
                Shop.on(
                        holders,
                        connection -> isCurrent
                                .apply(read)
                                .apply(connection)
                                .flatMap(current -> current ? Shop.execute(connection, sql) : Mono.just(0L)));
            case LOCK_ONLY -> inTransaction(isCurrent.apply(read + " FOR UPDATE"), sql);
        };
    }

    private Mono<Long> inTransaction(Function<Connection, Mono<Boolean>> check, String sql) {
        return Shop.on(
                holders,
                connection -> Shop.execute(connection, "BEGIN")
                        .then(check.apply(connection))
                        .flatMap(passed -> passed ? Shop.execute(connection, sql) : Mono.just(0L))
                        .delayUntil(rows -> Shop.execute(connection, "COMMIT"))
                        .onErrorResume(e -> Shop.execute(connection, "ROLLBACK").then(Mono.error(e))));
    }

    /** Runs the guard's forms until the number of writes has lost the race and one has won it. */
    Tally untilLost(int writes) {
        Tally total = new Tally(0, 0, 0);
        while (total.rejected() + total.stale() < writes || total.inTime() == 0) {
            Tally next = run(Math.min(writes, 2_000), Form.WRITE, Form.UPDATE, Form.CHECK);
            total = new Tally(
                    total.inTime() + next.inTime(), total.rejected() + next.rejected(), total.stale() + next.stale());
        }
        return total;
    }

    /** Runs a form until it has accepted a stale write, at most for 20,000 rounds, and returns the last run. */
    Tally untilStale(Form form) {
        Tally last = run(200, form);
        for (int runs = 1; runs < 100 && last.stale() == 0; runs++) {
            last = run(200, form);
        }
        return last;
    }
}
