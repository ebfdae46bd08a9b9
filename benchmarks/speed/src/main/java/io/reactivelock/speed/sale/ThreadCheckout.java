package io.reactivelock.speed.sale;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Blocking sales. Each buyer has a platform thread. */
final class ThreadCheckout implements Checkout {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Consumer<Order> sale;
    private final Runnable closeClients;

    /**
     * @param sale sells one piece of an item, and returns when the sale is confirmed
     * @param closeClients closes the pool and the lock client
     */
    ThreadCheckout(Consumer<Order> sale, Runnable closeClients) {
        this.sale = sale;
        this.closeClients = closeClients;
    }

    static void locked(Lock lock, Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public long sell(List<Supplier<Order>> buyers, BooleanSupplier another) {
        List<CompletableFuture<Long>> ends = buyers.stream()
                .map(buyer -> CompletableFuture.supplyAsync(() -> buy(buyer, another), threads))
                .toList();
        return ends.stream().mapToLong(CompletableFuture::join).sum();
    }

    private long buy(Supplier<Order> buyer, BooleanSupplier another) {
        long confirmed = 0;
        while (another.getAsBoolean()) {
            sale.accept(buyer.get());
            confirmed++;
        }
        return confirmed;
    }

    @Override
    public void close() {
        threads.shutdown();
        closeClients.run();
    }
}
