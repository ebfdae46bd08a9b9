/**
 * The guard's driver for the Vert.x SQL clients. It also runs on Vert.x 4.5, for the guard in Quarkus 3. Not API: it
 * changes without notice.
 */
@NullMarked
package io.reactivelock.pgguard.internal;

import org.jspecify.annotations.NullMarked;
