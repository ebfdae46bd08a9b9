/** Resolves the Redis server for the locks from the application's configuration. */
@NullMarked
package io.reactivelock.spring.internal.redis;

import org.jspecify.annotations.NullMarked;
