/** The compiler with which the full build lints every module. */
@NullMarked
package io.reactivelock.linters;

import org.jspecify.annotations.NullMarked;
