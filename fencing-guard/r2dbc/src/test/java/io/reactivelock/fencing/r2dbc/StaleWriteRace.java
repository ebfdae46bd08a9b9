package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.GuardContract.borrowing;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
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
    record Tally(int inTime, int rejected, int stale) {
        Tally plus(Tally other) {
            return new Tally(inTime + other.inTime, rejected + other.rejected, stale + other.stale);
        }
    }

    private static final int LANES = 4;

    private final GuardSubject holder;
    private final GuardSubject successor;

    StaleWriteRace(GuardSubject holder, GuardSubject successor) {
        this.holder = holder;
        this.successor = successor;
    }

    /** Runs the guarded forms until this many writes have lost the race, and at least one write has won it. */
    Tally untilLost(int writes) {
        Tally total = new Tally(0, 0, 0);
        while (total.rejected() + total.stale() < writes || total.inTime() == 0) {
            total = total.plus(run(Math.min(writes, 2_000), Form.WRITE, Form.UPDATE, Form.CHECK));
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

    /** Runs the rounds with the forms in turn. */
    private Tally run(int rounds, Form... forms) {
        return Flux.range(0, LANES)
                .flatMap(lane -> {
                    String resource = Database.resource();
                    return borrowing(holder, it -> it.run("INSERT INTO balance VALUES ('" + resource + "', 0, 0)"))
                            .thenMany(Flux.range(1, rounds / LANES)
                                    .concatMap(round -> round(resource, lane, round, forms[round % forms.length])));
                })
                .reduce(Tally::plus)
                .blockOptional(Duration.ofHours(1))
                .orElseThrow();
    }

    private Mono<Tally> round(String resource, int lane, int round, Form form) {
        FencingToken old = Database.token(2L * round);
        String row = " WHERE resource = '" + resource + "'";
        Mono<Boolean> write = write(form, resource, old, "UPDATE balance SET seq = " + round + row)
                .onErrorReturn(e -> e instanceof StaleTokenException || isConflict(e), false);
        Mono<Boolean> seen = advance(successor, resource, Database.token(old.value() + 1))
                .then(borrowing(successor, it -> it.number("SELECT seq FROM balance" + row)))
                .map(seq -> seq == round);
        // Delaying either side by a few round trips moves the advance through every moment of the write.
        int lead = (round / 3 * 2 + lane) % 5 - 2;
        return advance(holder, resource, old)
                .then(Mono.zip(
                        roundTrips(holder, -lead).then(write),
                        roundTrips(successor, lead).then(seen)))
                .map(both -> tally(both.getT1(), both.getT2()));
    }

    private static Tally tally(boolean acknowledged, boolean seen) {
        if (acknowledged) {
            return seen ? new Tally(1, 0, 0) : new Tally(0, 0, 1);
        }
        assertThat(seen).describedAs("the effect of a rejected write").isFalse();
        return new Tally(0, 1, 0);
    }

    private static Mono<Void> roundTrips(GuardSubject subject, int number) {
        return Flux.range(0, Math.max(0, number))
                .concatMap(trip -> borrowing(subject, it -> it.run("SELECT 1")))
                .then();
    }

    private Mono<Void> advance(GuardSubject guard, String resource, FencingToken token) {
        return guard.advance(resource, token).retryWhen(Retry.max(100).filter(this::isConflict));
    }

    private boolean isConflict(Throwable error) {
        return error instanceof FencingGuardException failure
                ? failure.kind() == Kind.TRANSIENT
                : holder.sqlState(error).equals(GuardContract.SERIALISATION_FAILURE)
                        || String.valueOf(error.getMessage()).contains("Record has changed since last read");
    }

    /** Tells whether the write was acknowledged. */
    private Mono<Boolean> write(Form form, String resource, FencingToken token, String sql) {
        String read = "SELECT token FROM fencing_guard WHERE resource = '" + resource + "'";
        return switch (form) {
            case WRITE -> holder.write(resource, token, it -> it.run(sql).thenReturn(true));
            case UPDATE -> holder.update(resource, token, sql).map(rows -> rows > 0);
            case CHECK ->
                inTransaction(it ->
                        holder.check(it, resource, token).then(it.run(sql)).thenReturn(true));
            case CONTROL -> borrowing(holder, it -> ifCurrent(it, read, token, sql));
            case LOCK_ONLY -> inTransaction(it -> ifCurrent(it, read + " FOR UPDATE", token, sql));
        };
    }

    private static Mono<Boolean> ifCurrent(GuardSession session, String read, FencingToken token, String sql) {
        return session.number(read)
                .flatMap(fence -> fence == token.value() ? session.run(sql).thenReturn(true) : Mono.just(false));
    }

    private Mono<Boolean> inTransaction(Function<GuardSession, Mono<Boolean>> work) {
        return borrowing(
                holder,
                it -> it.run("START TRANSACTION")
                        .then(work.apply(it))
                        .delayUntil(done -> it.run("COMMIT"))
                        .onErrorResume(e -> it.run("ROLLBACK").then(Mono.error(e))));
    }
}
