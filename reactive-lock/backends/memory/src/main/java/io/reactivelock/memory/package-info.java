/**
 * Locks, permits and notes in the memory of one process, for tests and local development.
 *
 * <p>{@link io.reactivelock.memory.MemoryLockBackend} translates the SPI. {@code MemoryLock} has the transitions of one
 * name, and {@code MemoryLocks} runs them under one monitor. The test kit depends on this module, so the contracts run
 * there, in {@code InMemoryLockBackendContractTest}.
 */
@NullMarked
package io.reactivelock.memory;

import org.jspecify.annotations.NullMarked;
