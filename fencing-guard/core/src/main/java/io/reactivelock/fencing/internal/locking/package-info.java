/** The sequence that acquires locks and advances their fences, for all guards and APIs. This package is not API. */
@NullMarked
package io.reactivelock.fencing.internal.locking;

import org.jspecify.annotations.NullMarked;
