/** Decides which tokens advance and which a transaction checks. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.internal.fence;

import org.jspecify.annotations.NullMarked;
