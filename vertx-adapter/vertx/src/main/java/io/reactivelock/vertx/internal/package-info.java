/** Helpers that the modules for Vert.x share. They change without notice. */
@NullMarked
package io.reactivelock.vertx.internal;

import org.jspecify.annotations.NullMarked;
