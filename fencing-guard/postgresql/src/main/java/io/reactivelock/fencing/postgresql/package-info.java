/** The types that only the guard for PostgreSQL has in its API, whichever driver it uses. */
@NullMarked
package io.reactivelock.fencing.postgresql;

import org.jspecify.annotations.NullMarked;
