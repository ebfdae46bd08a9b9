/**
 * Operations on JDBC pools for which JDBC has no API. This package is not API: it changes without notice.
 *
 * <p>{@code KnownPools} identifies the pool behind a data source, and has one {@code PoolKind} for each supported
 * library. {@code JdbcConnections} unwraps and evicts connections. {@code PoolSetUp} commits a transaction that the
 * pool's own statements have left open. {@code UnpooledSource} opens connections that are configured like the pool's.
 */
@NullMarked
package io.reactivelock.sql.internal.pools;

import org.jspecify.annotations.NullMarked;
