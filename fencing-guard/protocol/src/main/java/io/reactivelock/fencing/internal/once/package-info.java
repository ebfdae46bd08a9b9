/** Runs operations at most once. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.internal.once;

import org.jspecify.annotations.NullMarked;
