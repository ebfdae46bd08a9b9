package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A subject with its own items. Closing it fails unless the database has stored exactly the confirmed sales. */
final class Shop implements AutoCloseable {
    private final SaleForm form;
    private final Items items;
    private final Checkout checkout;
    private long confirmed;

    /** Opens a shop with new items. */
    Shop(SaleForm form, Servers servers) {
        this(form, servers, new Items(servers));
    }

    Shop(SaleForm form, Servers servers, Items items) {
        this.form = form;
        this.items = items;
        this.checkout = form.open(servers);
    }

    /** Sells one item, one sale at a time. */
    void sellInSequence(int sales) {
        sell(items.ids().subList(0, 1), sales);
    }

    /** Sells all items concurrently, each to its own buyer. */
    void sellAllItems(int sales) {
        sell(items.ids(), sales);
    }

    /** Sells one item to concurrent buyers. */
    void sellOneItem(int sales) {
        sell(Collections.nCopies(Items.COUNT, items.ids().get(0)), sales);
    }

    private void sell(List<Integer> buyers, int sales) {
        AtomicInteger left = new AtomicInteger(sales);
        long sold = checkout.sell(buyers, () -> left.getAndDecrement() > 0);
        if (sold != sales) {
            throw new BenchmarkException(form + " confirmed " + sold + " of " + sales + " sales.");
        }
        confirmed += sold;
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
