/** The Redis server of the locks, as the application has configured it. */
@NullMarked
package io.reactivelock.spring.internal.redis;

import org.jspecify.annotations.NullMarked;
