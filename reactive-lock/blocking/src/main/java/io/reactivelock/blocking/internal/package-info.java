/** The waits and the leases of threads that block. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.blocking.internal;

import org.jspecify.annotations.NullMarked;
