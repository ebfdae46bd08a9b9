/** The rules by which the SQL and Redis guards delete old fences. This package is not API. */
@NullMarked
package io.reactivelock.fencing.internal.cleanup;

import org.jspecify.annotations.NullMarked;
