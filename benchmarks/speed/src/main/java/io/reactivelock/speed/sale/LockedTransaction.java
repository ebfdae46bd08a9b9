package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.ServerBenchmark;
import io.reactivelock.speed.harness.TrialServers;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Warmup;

/** The README's workload on PostgreSQL, from 16 callers. One operation takes a lock, commits a write and unlocks. */
@Warmup(iterations = 6, time = 20)
@OperationsPerInvocation(LockedTransaction.TRANSACTIONS)
public class LockedTransaction extends ServerBenchmark {
    static final int TRANSACTIONS = 512;

    /**
     * The library and its API. {@code REACTOR} is {@code lockAndWrite}, {@code SPRING} a fenced {@code @Locked}, and
     * {@code TRANSFER} is {@code lockAllAndWrite} with two locks.
     */
    @Param({
        "REACTOR",
        "REACTOR_REDISSON",
        "REACTOR_REDISSON_FENCED",
        "SPRING",
        "SPRING_REDISSON",
        "TRANSFER",
        "TRANSFER_REDISSON",
        "TRANSFER_REDISSON_FENCED"
    })
    @SuppressWarnings("NullAway.Init") // JMH sets it
    public SaleForm form;

    @SuppressWarnings("NullAway.Init") // opened before the first invocation
    private Shop shop;

    @Override
    public void open(TrialServers servers) {
        Servers addresses = new Servers(Product.POSTGRESQL, servers.postgres(), servers.redis());
        Items.createSchema(addresses);
        shop = new Shop(form, addresses);
    }

    @Override
    public void close() {
        shop.close();
    }

    /** Each caller reuses its lock name. */
    @Benchmark
    public void knownNamesFsync() {
        shop.sell(Load.ITEMS, TRANSACTIONS);
    }

    /** Each transaction locks a new name. */
    @Benchmark
    public void newNamesFsync() {
        shop.sell(Load.NEW_NAMES, TRANSACTIONS);
    }
}
