/** Helpers that the tests and benchmarks of this project share. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.testservers.internal;

import org.jspecify.annotations.NullMarked;
