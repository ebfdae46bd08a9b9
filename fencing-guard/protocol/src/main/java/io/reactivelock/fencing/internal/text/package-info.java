/**
 * The classification of an application's SQL, as far as the dialects share it. It is a heuristic that can save a step,
 * but never decides whether a write is safe. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.text;

import org.jspecify.annotations.NullMarked;
