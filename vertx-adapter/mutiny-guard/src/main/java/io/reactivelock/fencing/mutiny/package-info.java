/**
 * The fencing guard for Quarkus, on the application's reactive pool. {@link
 * io.reactivelock.fencing.mutiny.MutinyFencingGuard} takes the lock and writes through the Mutiny SQL client. {@link
 * io.reactivelock.fencing.mutiny.FencedSessions} writes through Hibernate Reactive and Panache.
 */
@NullMarked
package io.reactivelock.fencing.mutiny;

import org.jspecify.annotations.NullMarked;
