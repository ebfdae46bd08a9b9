/**
 * Keeps JPA and MyBatis sessions that outlive a transaction, as with open-in-view, from returning outdated rows under a
 * lock.
 *
 * <p>{@code OrmSessions} is the entry point, and clears the thread's sessions before it waits for a lock. That detaches
 * entities which the caller may still change. With Hibernate, {@code DetachedEntities} therefore keeps an
 * {@code EntitySnapshot} of each, and saves its changes at the next commit unless they conflict with the current row.
 *
 * <p>{@code CacheBypass} keeps Hibernate's shared caches from returning such rows.
 */
@NullMarked
package io.reactivelock.spring.internal.orm;

import org.jspecify.annotations.NullMarked;
