/**
 * The search for connections that have died in silence. Read the table at the top of {@code DeadConnectionDetector}
 * first. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.liveness;

import org.jspecify.annotations.NullMarked;
