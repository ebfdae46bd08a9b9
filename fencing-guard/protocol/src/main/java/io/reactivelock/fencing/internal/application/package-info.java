/** Fences the transactions of an application. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.internal.application;

import org.jspecify.annotations.NullMarked;
