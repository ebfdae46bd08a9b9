package io.reactivelock.generated.turns;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.turns.Sale.Ending;
import io.reactivelock.generated.turns.Sale.Form;
import io.reactivelock.generated.turns.Sale.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** One run of a program, on a row and a lock of its own. */
final class Run {
    /**
     * The longest wait of a late step for the read of a later sale, which a correct client may hold back. A slow
     * machine only makes the step less late.
     */
    private static final Duration LATE = Duration.ofMillis(25);

    private final Shop shop;
    private final String item;
    private final LockRequest request;
    private final List<Sale> sales;
    private final List<Sinks.Empty<Void>> reads;
    private final Queue<CompletableFuture<?>> detached = new ConcurrentLinkedQueue<>();
    private final Queue<String> faults = new ConcurrentLinkedQueue<>();
    private final AtomicInteger confirmed = new AtomicInteger();
    private final AtomicInteger earlyEnds = new AtomicInteger();

    Run(Shop shop, String item, List<Sale> sales) {
        this.shop = shop;
        this.item = item;
        this.sales = sales;
        this.request = LockRequest.of(item)
                .leaseTime(Patience.LEASE)
                .waitTime(Patience.LIMIT)
                .reentrant();
        this.reads = sales.stream().map(sale -> Sinks.<Void>empty()).toList();
    }

    /** Runs the program, and returns what it has got wrong. */
    List<String> faults(boolean hasOuterLock) {
        shop.database.execute("INSERT INTO sales VALUES ('" + item + "', 0, 0)");
        Patience.await(
                "the program",
                hasOuterLock ? shop.guardOf(sales.get(0)).withLock(shop.locks, request, this::all) : all(null));
        shop.link.listeners().clear();
        // A further holder waits for the commit of a cancelled sale.
        Patience.await(
                "a further holder", shop.guardOf(sales.get(0)).withLock(shop.locks, request, last -> Mono.empty()));
        List<String> row = shop.database.execute(
                "SELECT sold FROM sales WHERE item = '" + item + "'",
                "SELECT marks FROM sales WHERE item = '" + item + "'");
        int marks = Integer.parseInt(row.get(1));
        if (Integer.parseInt(row.get(0)) != Integer.bitCount(marks)) {
            faults.add(Integer.bitCount(marks) + " sales have committed, and the count is " + row.get(0));
        }
        if ((confirmed.get() & ~marks) != 0) {
            faults.add("a confirmed sale is not stored");
        }
        return List.copyOf(faults);
    }

    int earlyEnds() {
        return earlyEnds.get();
    }

    /** The outer lock lasts until the late work has ended, because its release would let the fence do the job. */
    private Mono<Void> all(@Nullable Lease outer) {
        Mono<Void> earlier = Mono.empty();
        List<Mono<Void>> together = new ArrayList<>();
        for (Sale sale : sales) {
            if (!sale.isParallel()) {
                earlier = earlier.then(Mono.when(List.copyOf(together)));
                together.clear();
            }
            together.add(new Call(sale).run(outer));
        }
        return earlier.then(Mono.when(together))
                .then(Mono.defer(
                        () -> Mono.fromFuture(CompletableFuture.allOf(detached.toArray(CompletableFuture[]::new)))))
                .onErrorComplete();
    }

    private final class Call {
        private final Sale sale;
        private final Shop.Order order;
        private final Sinks.Empty<Void> earlyEnd = Sinks.empty();
        private final AtomicBoolean hasEndedEarly = new AtomicBoolean();
        private final AtomicInteger requests = new AtomicInteger();
        private final Consumer<String> listener = this::onRequest;

        Call(Sale sale) {
            this.sale = sale;
            this.order = new Shop.Order(item, sale, this::at);
        }

        Mono<Void> run(@Nullable Lease outer) {
            Mono<Void> call = sale.form().surroundsTheLock()
                    ? confirming(shop.aroundTheLock(order, request, outer))
                    : shop.guardOf(sale).withLock(shop.locks, request, this::work);
            boolean isCancelled = sale.ending() == Ending.CANCEL || sale.ending() == Ending.CANCEL_OF_DETACHED_WORK;
            return (isCancelled ? call.or(earlyEnd.asMono()) : call).onErrorResume(error -> {
                // Without the outer lock, the next holder ends a transaction that outlasts its lock.
                if (outer != null && sale.ending() == Ending.IN_TIME && sale.form() != Form.SNAPSHOT_BEFORE_THE_LOCK) {
                    faults.add("the undisturbed sale " + sale.number() + " has failed: " + error);
                }
                return Mono.empty();
            });
        }

        private Mono<Void> work(Lease lease) {
            Mono<Void> work = confirming(Mono.defer(() -> shop.work(order, lease)))
                    .doFirst(() -> shop.link.listeners().add(listener))
                    .doFinally(end -> shop.link.listeners().remove(listener));
            if (sale.ending() == Ending.IN_TIME
                    || (sale.ending() == Ending.CANCEL && !sale.form().isBlocking())) {
                return work;
            }
            CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
            detached.add(ended);
            Mono<Void> behindFuture =
                    Mono.fromFuture(work.doFinally(end -> ended.complete(null)).toFuture(), true);
            return sale.ending() == Ending.EARLY_RETURN ? behindFuture.or(earlyEnd.asMono()) : behindFuture;
        }

        private Mono<Void> confirming(Mono<Void> work) {
            return work.doOnSuccess(done -> confirmed.addAndGet(sale.mark()));
        }

        private Mono<Void> at(Step step) {
            if (step == Step.AFTER_READ) {
                reads.subList(0, sale.number()).forEach(Sinks.Empty::tryEmitEmpty);
            }
            return step == sale.step() ? endEarly() : Mono.empty();
        }

        private void onRequest(String text) {
            boolean isSlow = switch (sale.step()) {
                case REQUEST -> requests.getAndIncrement() == sale.request();
                case SLOW_WRITE -> text.contains("marks + " + sale.mark());
                case SLOW_COMMIT -> text.contains("commit") && !text.contains("advance");
                default -> false;
            };
            if (isSlow) {
                Patience.await("a slow request", endEarly());
            }
        }

        /** Ends the call, and lets its work wait until a later sale has read. */
        private Mono<Void> endEarly() {
            if (sale.ending() == Ending.IN_TIME || hasEndedEarly.getAndSet(true)) {
                return Mono.empty();
            }
            earlyEnds.incrementAndGet();
            earlyEnd.tryEmitEmpty();
            return reads.get(sale.number()).asMono().timeout(LATE, Mono.empty());
        }
    }
}
