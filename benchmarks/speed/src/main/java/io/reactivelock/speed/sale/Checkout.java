package io.reactivelock.speed.sale;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** One application's code for a sale, with its own pool and lock client. */
interface Checkout extends AutoCloseable {
    /**
     * Runs concurrent buyers, and blocks until all have ended. Fails if any sale fails.
     *
     * @param buyers the buyers, each of which supplies the order of its next sale
     * @param another tells a buyer whether to start another sale; thread-safe
     * @return the number of confirmed sales
     */
    long sell(List<Supplier<Order>> buyers, BooleanSupplier another);

    @Override
    void close();
}
