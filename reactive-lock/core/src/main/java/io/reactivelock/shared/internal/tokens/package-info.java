/** What this process knows about leases and their tokens, for the engine and the guards. This package is not API. */
@NullMarked
package io.reactivelock.shared.internal.tokens;

import org.jspecify.annotations.NullMarked;
