/** Checks and texts that all modules share. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.shared.internal;

import org.jspecify.annotations.NullMarked;
