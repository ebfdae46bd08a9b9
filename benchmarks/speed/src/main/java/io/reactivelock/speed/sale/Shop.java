package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** A subject with its own items. Closing it fails unless the database has stored exactly the confirmed sales. */
final class Shop implements AutoCloseable {
    private static final Duration HANGING = Duration.ofHours(1);

    private final SaleForm form;
    private final Items items;
    private final Checkout checkout;
    private long confirmed;

    /** Opens a shop with new items. */
    Shop(SaleForm form, Servers servers) {
        this(form, servers, new Items(servers, form.table()));
    }

    Shop(SaleForm form, Servers servers, Items items) {
        this.form = form;
        this.items = items;
        this.checkout = form.open(servers);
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
        long sold = checkout.sell(load.buyers(items), () -> {
            int earlier = asked.getAndIncrement();
            return earlier < (watch.isWithin(limit) ? sales : 1);
        });
        confirmed += sold;
        return sold;
    }

    @Override
    public void close() {
        checkout.close();
        long stored = items.storedSales();
        if (stored != confirmed) {
            throw new BenchmarkException(form + " confirmed " + confirmed + " sales, but stored " + stored + ".");
        }
    }
}
