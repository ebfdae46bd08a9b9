/** The Vert.x guard for code that takes a Reactor guard, such as {@code LockOperations}. */
@NullMarked
package io.reactivelock.pgguard.reactor;

import org.jspecify.annotations.NullMarked;
