package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** A subject with its own items. Closing it fails unless the database has stored exactly the confirmed sales. */
final class Shop implements AutoCloseable {
    private static final Duration HANGING = Duration.ofHours(1);

    private final SaleForm form;
    private final Items items;
    private final Servers servers;
    private final List<Checkout> checkouts = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private long confirmed;

    /** Opens a shop with new items. */
    Shop(SaleForm form, Servers servers) {
        this(form, servers, new Items(servers, form.table()));
    }

    Shop(SaleForm form, Servers servers, Items items) {
        this.form = form;
        this.items = items;
        this.servers = servers;
        checkouts.add(form.open(servers));
    }

    boolean bears(Load load) {
        return form.bears(load);
    }

    /** Runs an exact number of sales. */
    void sell(Load load, int sales) {
        long sold = sellUpTo(load, sales, new Stopwatch(), HANGING);
        if (sold != sales) {
            throw new BenchmarkException(form + " confirmed " + sold + " of " + sales + " sales.");
        }
    }

    /**
     * Starts sales until their number or the time limit is reached, waits for their end, and returns their number. The
     * first sale always starts. The warm-up and the measurement both come here, so they run the same compiled code.
     */
    long sellUpTo(Load load, int sales, Stopwatch watch, Duration limit) {
        AtomicInteger asked = new AtomicInteger();
        long sold = sell(load, () -> {
            int earlier = asked.getAndIncrement();
            return earlier < (watch.isWithin(limit) ? sales : 1);
        });
        confirmed += sold;
        return sold;
    }

    /** Opens further checkouts at the first sale of a load that needs them. */
    private long sell(Load load, BooleanSupplier another) {
        List<Supplier<Order>> buyers = load.buyers(items);
        if (load.clients() == 1) {
            return checkouts.getFirst().sell(buyers, another);
        }
        while (checkouts.size() < load.clients()) {
            checkouts.add(form.open(servers));
        }
        List<List<Supplier<Order>>> groups = buyers.stream()
                .gather(Gatherers.windowFixed(buyers.size() / load.clients()))
                .toList();
        List<CompletableFuture<Long>> ends = IntStream.range(0, groups.size())
                .mapToObj(i ->
                        CompletableFuture.supplyAsync(() -> checkouts.get(i).sell(groups.get(i), another), threads))
                .toList();
        return ends.stream().mapToLong(CompletableFuture::join).sum();
    }

    @Override
    public void close() {
        threads.shutdown();
        checkouts.forEach(Checkout::close);
        long stored = items.storedSales();
        if (stored != confirmed) {
            throw new BenchmarkException(form + " confirmed " + confirmed + " sales, but stored " + stored + ".");
        }
    }
}
