package io.reactivelock.spring.internal.aop;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.pools.PoolFence;
import io.reactivelock.spring.internal.pools.PoolState;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Caches blocking clients whose JDBC backend advances a guard's fence in the transaction that grants the lock. If it
 * cannot, the work's first statement advances the fence, whereas {@link BlockingLockClient#guard} would borrow a second
 * connection. Thread-safe. (E2)
 */
public final class AdvancingClients {
    private static final boolean HAS_JDBC_BACKEND = OptionalClasses.has("io.reactivelock.jdbc.JdbcLockBackend");

    private final LockClient locks;
    private final boolean isOnJdbc;

    /** Methods share a client, because it remembers the fences that have rejected a token. (D4) */
    private final Map<FencingGuard, BlockingLockClient> clients = new ConcurrentHashMap<>();

    public AdvancingClients(LockClient locks, @Nullable LockBackend backend) {
        this.locks = locks;
        this.isOnJdbc = HAS_JDBC_BACKEND && backend instanceof JdbcLockBackend;
    }

    /** Returns empty if the locks are not on JDBC, or if the guard's pool is not fenced. */
    Optional<BlockingLockClient> of(FencingGuard guard, @Nullable FencedPools pools) {
        return isOnJdbc && pools != null && isFenced(guard, pools)
                ? Optional.of(clients.computeIfAbsent(guard, this::create))
                : Optional.empty();
    }

    static boolean isFenced(FencingGuard guard, FencedPools pools) {
        return fencesOf(guard, pools).findAny().isPresent();
    }

    static Stream<PoolFence> fencesOf(FencingGuard guard, FencedPools pools) {
        return pools.all().stream()
                .filter(fence ->
                        fence.state() == PoolState.FENCED && fence.guard().equals(guard));
    }

    /** The backend advances a fence that it finds as a key in the acquire's Context. */
    private BlockingLockClient create(FencingGuard guard) {
        Context wanted = Context.of(guard.fence(), guard);
        return BlockingLockClient.create(new DelegatingLockClient(locks) {
            @Override
            public Mono<Lease> acquire(LockRequest request) {
                return super.acquire(request).contextWrite(wanted);
            }

            @Override
            public Mono<Lease> tryAcquire(LockRequest request) {
                return super.tryAcquire(request).contextWrite(wanted);
            }
        });
    }
}
