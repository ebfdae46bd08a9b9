/** Runs calls and transactions on borrowed connections. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.internal.call;

import org.jspecify.annotations.NullMarked;
