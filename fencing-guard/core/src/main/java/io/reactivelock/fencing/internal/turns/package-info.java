/** The rules that all guards share for the work under a lock, such as nested calls. Not part of the public API. */
@NullMarked
package io.reactivelock.fencing.internal.turns;

import org.jspecify.annotations.NullMarked;
