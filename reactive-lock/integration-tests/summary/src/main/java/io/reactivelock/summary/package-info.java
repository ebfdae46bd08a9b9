/** Reads Surefire's reports of all modules, for the end of the build and for the scripts in {@code .ci}. */
@NullMarked
package io.reactivelock.summary;

import org.jspecify.annotations.NullMarked;
