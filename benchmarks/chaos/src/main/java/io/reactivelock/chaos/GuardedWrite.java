package io.reactivelock.chaos;

import io.reactivelock.FencingToken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * One write through the guard of either driver. It is a single statement, or a transaction that inserts an order, calls
 * the {@link PaymentService}, writes the resource and inserts a receipt.
 */
final class GuardedWrite {
    private static final Duration WORK_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration QUICK_PAYMENT = Duration.ofMillis(1);

    /** Longer than the short leases, so that they end inside a transaction. */
    private static final Duration SLOW_PAYMENT = Duration.ofMillis(600);

    private static final int ONE_SLOW_OF = 50;
    private static final Duration GIVE_UP = Duration.ofMillis(20);

    private final SpanRun run;
    private final GuardDriver driver;
    private final String resource;
    private final FencingToken token;
    private final long seqRead;
    private final long number;
    private final AtomicBoolean mayCommit = new AtomicBoolean();

    GuardedWrite(SpanRun run, String resource, FencingToken token, long seqRead) {
        this.run = run;
        this.driver = run.anyDriver();
        this.resource = resource;
        this.token = token;
        this.seqRead = seqRead;
        this.number = run.nextOp();
    }

    /** Writes in either form, and records the outcome. */
    Mono<Void> execute() {
        return run.random().nextBoolean()
                ? record(Table.singleOp(number), inOneStatement())
                : record(Table.transactionOp(number), inTransaction());
    }

    private Mono<Void> record(long op, Mono<Long> write) {
        return write.single()
                .doOnNext(rows -> {
                    if (rows != 1) {
                        throw new IllegalStateException(rows + " rows of " + resource + " were written");
                    }
                    run.history().add(new HistoryEntry.Acknowledged(op, System.nanoTime()));
                })
                .doOnError(failure -> {
                    if (!mayCommit.get() || ChaosFailures.hadNoEffect(failure)) {
                        run.history().add(new HistoryEntry.Refused(op, System.nanoTime()));
                    } else {
                        run.history().count(CountedEvent.UNKNOWN);
                    }
                })
                .then();
    }

    private Mono<Long> inOneStatement() {
        mayCommit.set(true);
        return driver.update(
                resource, token, translate(Table.WRITE), Table.write(resource, token, seqRead, Table.singleOp(number)));
    }

    /** Writes in a transaction, which also works for a holder that has not advanced. */
    Mono<Long> inTransaction() {
        Mono<Void> payment =
                run.clients().payments().pay(run.random().nextInt(ONE_SLOW_OF) == 0 ? SLOW_PAYMENT : QUICK_PAYMENT);
        return driver.write(
                        resource,
                        token,
                        transaction -> step(transaction, Table.ADD_STEP, Table.ORDER)
                                .then(payment)
                                .then(afterPayment(transaction))
                                .timeout(WORK_TIMEOUT)
                                .doOnNext(rows -> mayCommit.set(true)))
                .doOnNext(rows -> run.history().count(driver.transactions()));
    }

    /**
     * Runs work with a fallback: it gives up on a slow payment, withdraws its order and commits. The payment's branch
     * keeps running, and sends its statements after the transaction has ended. They must have no effect.
     *
     * @param lateConnection maps the work's connection to the connection for the late statements
     */
    Mono<Void> withFallback(UnaryOperator<Statements> lateConnection) {
        Mono<Void> payment = run.clients().payments().pay(SLOW_PAYMENT).cache();
        AtomicReference<@Nullable Statements> kept = new AtomicReference<>();
        return driver.write(resource, token, transaction -> {
                    kept.set(transaction);
                    return step(transaction, Table.ADD_STEP, Table.ORDER)
                            .then(payment.take(GIVE_UP))
                            .then(step(transaction, Table.REMOVE_STEP, Table.ORDER))
                            .timeout(WORK_TIMEOUT);
                })
                .then()
                .onErrorResume(run::failed)
                .then(Mono.fromSupplier(kept::get))
                .flatMap(transaction -> payment.then(afterPayment(lateConnection.apply(transaction))))
                .timeout(WORK_TIMEOUT.multipliedBy(4))
                .then();
    }

    private Mono<Long> afterPayment(Statements connection) {
        List<Object> write = Table.write(resource, token, seqRead, Table.transactionOp(number));
        return connection
                .execute(translate(Table.WRITE), write)
                .flatMap(rows -> step(connection, Table.ADD_STEP, Table.RECEIPT).thenReturn(rows));
    }

    private Mono<Long> step(Statements connection, String sql, int step) {
        return connection.execute(translate(sql), List.of(resource, Table.transactionOp(number), step));
    }

    private String translate(String sql) {
        return run.clients().database().sql().translate(sql);
    }
}
