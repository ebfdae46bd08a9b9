package io.reactivelock.speed.sale;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;

/** Blocking sales. Each buyer has a platform thread. */
final class ThreadCheckout implements Checkout {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final IntConsumer sale;
    private final Runnable closeClients;

    /**
     * @param sale sells one piece of an item, and returns when the sale is confirmed
     * @param closeClients closes the pool and the lock client
     */
    ThreadCheckout(IntConsumer sale, Runnable closeClients) {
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
    public long sell(List<IntSupplier> buyers, BooleanSupplier another) {
        List<CompletableFuture<Long>> ends = buyers.stream()
                .map(buyer -> CompletableFuture.supplyAsync(() -> buy(buyer, another), threads))
                .toList();
        return ends.stream().mapToLong(CompletableFuture::join).sum();
    }

    private long buy(IntSupplier buyer, BooleanSupplier another) {
        long confirmed = 0;
        while (another.getAsBoolean()) {
            sale.accept(buyer.getAsInt());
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
