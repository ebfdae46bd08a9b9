/** Code that the lock client and the guard for Mutiny share. Not API: it changes without notice. */
@NullMarked
package io.reactivelock.mutiny.internal;

import org.jspecify.annotations.NullMarked;
