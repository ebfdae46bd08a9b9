/** Chooses the statements of a database. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.internal.dialects;

import org.jspecify.annotations.NullMarked;
