package io.reactivelock.speed.sale;

import java.util.List;
import java.util.function.BooleanSupplier;

/** One application's code for a sale, with its own pool and lock client. */
interface Checkout extends AutoCloseable {
    /**
     * Runs concurrent buyers, and blocks until all have ended. Fails if any sale fails.
     *
     * @param buyers the item of each buyer
     * @param another tells a buyer whether to start another sale; thread-safe
     * @return the number of confirmed sales
     */
    long sell(List<Integer> buyers, BooleanSupplier another);

    @Override
    void close();
}
