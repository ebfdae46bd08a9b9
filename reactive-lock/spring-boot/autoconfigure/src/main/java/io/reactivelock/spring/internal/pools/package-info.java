/**
 * The fences on the application's pools, for JDBC and R2DBC. This package uses no other one of this module.
 * Start reading at the table in {@code PoolFence}.
 *
 * <p>At startup, {@code DataSourcePostProcessor} and {@code ConnectionFactoryPostProcessor} put a proxy with a
 * {@code PoolFence} around each pool. They also replace the targets inside Spring's wrappers and routers, so that
 * whoever commits passes a fence. {@code FencedPools} lists all fences. {@code PoolStartUp} prepares their databases,
 * and logs which pools are fenced.
 *
 * <p>A locked method then gets its connection in these steps:
 *
 * <ol>
 *   <li>{@code BlockingMethod} or {@code ReactiveMethod} takes the lock. The lease is bound to the thread, or travels
 *       in the Context.
 *   <li>A transaction manager or a repository asks the pool's proxy for a connection, which calls {@code JdbcPoolFence}
 *       or {@code R2dbcPoolFence}.
 *   <li>That class looks for the caller's fenced leases, and acquires a connection. A lock holder waits for at most the
 *       {@code silenceLimit}.
 *   <li>{@code PoolFence} queries the database for its {@code ProbeResult}, unless the answer is cached. Behind a
 *       router, it caches one answer for each URL.
 *   <li>{@code PoolFence.loanFor} decides whether the holder gets a fenced or a plain connection. On a replica,
 *       {@code FencedPools.caughtUp} first waits for the holder's tokens.
 * </ol>
 *
 * <p>Most calls skip the last two steps, because the main pool is known to be fenced. On JDBC, the fence advances with
 * the grant if the locks use the same pool, and otherwise with the first statement. Code without a lock gets the pool's
 * own connection on R2DBC. On JDBC it gets a {@code FencedConnection} too, because its thread can take a lock later.
 */
@NullMarked
package io.reactivelock.spring.internal.pools;

import org.jspecify.annotations.NullMarked;
