/** The {@link io.reactivelock.quarkus.Locked} annotation for Quarkus. See {@code docs/quarkus.md}. */
@NullMarked
package io.reactivelock.quarkus;

import org.jspecify.annotations.NullMarked;
