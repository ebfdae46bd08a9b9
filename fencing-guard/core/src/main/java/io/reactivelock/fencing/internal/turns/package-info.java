/** The part that all guards have in the turns of re-entries. Not part of the public API. */
@NullMarked
package io.reactivelock.fencing.internal.turns;

import org.jspecify.annotations.NullMarked;
