/**
 * Gives {@code @Locked} methods fenced connections from the application's own JDBC and R2DBC pools.
 *
 * <p>Each lease has a fencing token, and the database stores the highest token of each lock, called its <em>fence</em>.
 * A new lock holder first <em>advances</em> the fence to its token. A <em>fenced connection</em> checks that token at
 * the start of each transaction and at its commit, so a holder that has been overtaken cannot commit. The guard modules
 * implement those connections. This package decides when to use them, with one {@code PoolFence} object per pool. It
 * depends on no other package of this module.
 *
 * <h2>At startup</h2>
 *
 * <p>{@code DataSourcePostProcessor} and {@code ConnectionFactoryPostProcessor} replace each pool bean with a proxy,
 * which passes {@code getConnection()} or {@code create()} to the pool's {@code PoolFence}. Transaction managers and
 * repositories are injected with that proxy, so they need not know about locks. {@code PoolProxies} creates it,
 * {@code PoolBeans} knows which pool is primary, and {@code FencedPools} is the registry of all pools.
 *
 * <h2>A call on JDBC</h2>
 *
 * <ol>
 *   <li>The {@code @Locked} interceptor (see the {@code aop} package) acquires the lock before the transaction begins,
 *       and binds the lease to the thread in {@code ThreadLeases}.
 *   <li>The transaction manager or a repository calls the proxy, which leads to {@code JdbcPoolFence.checkOut}.
 *   <li>That method calls the guard's {@code DataSource}, which borrows from the real pool and returns a
 *       {@code FencedConnection}. Callers without a lock get the wrapper too, because their thread may acquire one
 *       later.
 *   <li>The connection looks up the thread's leases for each statement. The first statement advances the fence, unless
 *       acquiring the lock has already done so, as it can when the locks use the same pool.
 * </ol>
 *
 * <h2>A call on R2DBC</h2>
 *
 * <ol>
 *   <li>The interceptor acquires the lock through the guard, which advances the fence before the method runs. The lease
 *       travels in the Reactor Context of the publisher that the method returns.
 *   <li>The transaction manager or a repository subscribes to the proxy's {@code create()}, which leads to
 *       {@code R2dbcPoolFence.getConnection}.
 *   <li>That method reads the tokens from the subscriber's Context and borrows from the real pool.
 *       {@code CheckedConnections} wraps the result in a {@code FencedR2dbcConnection} for those tokens.
 *   <li>A subscriber without a fenced lease gets an unfenced connection. {@code UnlockedAcquisition} only keeps its
 *       cancellation from returning an open transaction to the pool. If its transaction takes a lock later,
 *       {@code R2dbcLeases} makes that connection check it.
 * </ol>
 *
 * <p>In both cases, a lock holder waits for the pool for at most the guard's {@code silenceLimit}.
 *
 * <h2>Other pools and routers</h2>
 *
 * <p>The steps above describe the primary pool, which is known to be fenced. Any other pool may lack the guard's schema
 * or lead to a replica, so its connections are first <em>probed</em> with one query. The table in {@code PoolFence}
 * maps the {@code ProbeResult} to a fenced or plain connection, and {@code PoolState} explains it to the user.
 * A connection that cannot be fenced rejects a lock holder's writes.
 *
 * <p>A fence must see every commit, so the post-processors also proxy the pools inside known wrappers and routers. On
 * JDBC, {@code JdbcRouterFence} handles the connections of pools that they cannot reach.
 */
@NullMarked
package io.reactivelock.spring.internal.pools;

import org.jspecify.annotations.NullMarked;
