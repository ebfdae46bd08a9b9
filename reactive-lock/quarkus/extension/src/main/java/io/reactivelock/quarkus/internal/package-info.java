/**
 * The implementation of {@code @Locked}, which may change in any release.
 *
 * <p>During the build, {@code LockedExtension} adds the beans of each {@code Feature} and runs {@code MethodValidator}.
 * At startup, {@code Lifecycle} prepares what the application uses. {@code LockedInterceptor} then passes each call to
 * a {@code UniCall}, or to a {@code BlockingCall}, once the {@code Schemas} are ready.
 *
 * <p>{@code JdbcDatabase} puts an {@code AgroalFence} into each JDBC pool, which hands out the guard's connections.
 * {@code ReactiveDatabase} puts a {@code ReactivePoolFence} into each reactive one. Beside the guard's own pools,
 * {@code SecondaryPool} and {@code ReactiveReplica} make a holder wait for a replica.
 *
 * <p>{@code TransactionSessions} and {@code TenantSchemas} adapt Hibernate ORM's caches and tenants to the locks.
 * {@code RequestSessions}, {@code PersistenceUnits} and {@code ReactiveMergeCheck} apply the rules for entities from
 * before a lock. {@code HolderCacheInterceptor} bypasses {@code @CacheResult}. The build installs these beans through
 * {@code SessionHooks} and {@code CachedMethods}, and fails if a version of Quarkus would go around them.
 */
@NullMarked
package io.reactivelock.quarkus.internal;

import org.jspecify.annotations.NullMarked;
