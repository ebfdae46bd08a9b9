/**
 * Locks for Spring Integration. {@link io.reactivelock.integration.LeaseLockRegistry} replaces the registry of an
 * aggregator, a leader initiator or your own code. Its methods block.
 *
 * <pre>{@code
 * LeaseLockRegistry registry = LeaseLockRegistry.create(locks, "orders");
 *
 * void ship(String order) throws InterruptedException {
 *     registry.executeLocked(order, () -> warehouse.accept(order));
 * }
 * }</pre>
 */
@NullMarked
package io.reactivelock.integration;

import org.jspecify.annotations.NullMarked;
